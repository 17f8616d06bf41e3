# Gives each silo a DNS name, even before it is ready. Silos find each other through it, and advertise these names to clients.
apiVersion: v1
kind: Service
metadata:
  name: streamcoord-silos
  labels:
    app.kubernetes.io/name: streamcoord
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: streamcoord
  ports:
    - name: kafka
      port: 9092
    - name: zookeeper
      port: 2181
    - name: http
      port: 8080
---
# The bootstrap address, which routes to any ready silo. Kafka clients discover the other silos from it.
apiVersion: v1
kind: Service
metadata:
  name: streamcoord
  labels:
    app.kubernetes.io/name: streamcoord
spec:
  selector:
    app.kubernetes.io/name: streamcoord
  ports:
    - name: kafka
      port: 9092
      targetPort: kafka
    - name: zookeeper
      port: 2181
      targetPort: zookeeper
    - name: http
      port: 8080
      targetPort: http
