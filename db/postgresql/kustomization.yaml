# Packages the scripts as a ConfigMap for the schema job in deploy/kubernetes-postgresql.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
configMapGenerator:
  - name: streamcoord-schema
    files:
      - 0001_grain_storage.sql
      - 0002_partition_leadership.sql
      - 0003_data_directory.sql
      - 0004_in_sync_members.sql
      - 0005_membership.sql
      - 0006_reassignment.sql
      - 0007_eligible_replicas.sql
      - 0008_leadership_changes.sql
generatorOptions:
  disableNameSuffixHash: true
