# Gives each silo a DNS name, even before it is ready. Silos find each other through it.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-silos
  labels:
    {{- include "streamcoord.selector" . | nindent 4 }}
    app.kubernetes.io/component: silos
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "streamcoord.selector" . | nindent 4 }}
  ports:
    - {name: https, port: 8080}
---
# The bootstrap address, which routes to any ready silo.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "streamcoord.selector" . | nindent 4 }}
spec:
  selector: {{- include "streamcoord.selector" . | nindent 4 }}
  ports:
    - {name: kafka, port: 9092}
    - {name: zookeeper, port: 2181}
    - {name: https, port: 8080}
{{- if .Values.external.domain }}
{{- range until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" $.Release.Name . }}
{{- $name := dict "external-dns.alpha.kubernetes.io/hostname" (printf "%s.%s" $pod $.Values.external.domain) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}-external
  labels: {{- include "streamcoord.selector" $ | nindent 4 }}
  annotations: {{- merge $name $.Values.external.annotations | toYaml | nindent 4 }}
spec:
  type: LoadBalancer
  # A silo can lead partitions before all its replicas are in sync.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    - {name: external, port: 9094}
{{- end }}
{{- end }}
