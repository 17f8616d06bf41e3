apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
spec:
  podSelector:
    matchLabels: {{- include "streamcoord.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: kafka}, {port: zookeeper}, {port: https}, {port: gateway}{{ if .Values.external.domain }}, {port: external}{{ end }}]
    - ports: [{port: silo}, {port: quorum}]
      from:
        - podSelector:
            matchLabels: {{- include "streamcoord.selector" . | nindent 14 }}
