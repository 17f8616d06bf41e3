# Settings shared by all silos. Restart the silos after a change.
apiVersion: v1
kind: ConfigMap
metadata:
  name: streamcoord
data:
  # Use a subdirectory, because a new volume is not always empty.
  StreamCoord__DataDirectory: /data/streamcoord
  # No TLS and no logins: every pod that network.yaml admits has full access. The Helm chart is secure.
  StreamCoord__Security__Enabled: unchanged
  StreamCoord__Http__Endpoint: 0.0.0.0:8080
  StreamCoord__Kafka__Endpoint: 0.0.0.0:9092
  StreamCoord__ZooKeeper__Endpoint: 0.0.0.0:2181
  StreamCoord__Topics__DefaultReplicationFactor: "3"
