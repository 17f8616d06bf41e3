apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: streamcoord
spec:
  template:
    spec:
      containers:
        - name: silo
          env:
            - name: StreamCoord__Cluster__ConnectionString
              valueFrom:
                secretKeyRef:
                  name: streamcoord-database
                  key: connection-string
            - name: StreamCoord__Topics__Defaults
              value: min.insync.replicas=2
            - name: StreamCoord__Cluster__Nodes
              $patch: delete
            - name: StreamCoord__Cluster__Endpoint
              $patch: delete
