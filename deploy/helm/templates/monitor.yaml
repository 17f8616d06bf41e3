{{- if .Values.serviceMonitor.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson .Values.serviceMonitor.labels }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      {{- include "streamcoord.selector" . | nindent 6 }}
      app.kubernetes.io/component: silos
  endpoints:
    - port: https
      scheme: https
      path: /metrics
      {{- if .Values.secure }}
      {{- $login := required "With secure, set serviceMonitor.existingSecret to a login." .Values.serviceMonitor.existingSecret }}
      basicAuth:
        username: {name: {{ $login }}, key: username}
        password: {name: {{ $login }}, key: password}
      {{- end }}
      tlsConfig:
        serverName: {{ .Release.Name }}.{{ .Release.Namespace }}.svc
        ca:
          secret: {name: {{ include "streamcoord.tlsSecret" . }}, key: ca.crt}
{{- end }}
