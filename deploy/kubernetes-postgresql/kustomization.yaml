# The same silos on PostgreSQL: kubectl apply --kustomize deploy/kubernetes-postgresql. See docs/operating/kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs:
      app.kubernetes.io/part-of: streamcoord
resources:
  - ../kubernetes
  - ../../db/postgresql
  - schema.yaml
patches:
  - path: statefulset.yaml
