# Silos trust any connection to their internal ports, so only silos may reach them. This has no effect if the network plugin does not
# support policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: streamcoord
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: streamcoord
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: kafka
        - port: zookeeper
        - port: http
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: streamcoord
      ports:
        - port: silo
        - port: gateway
        - port: quorum
