{{- if not .Values.auth.existingSecret }}
{{- $name := include "streamcoord.authSecret" . -}}
# Generated once. Like the volumes, it outlives the release.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  annotations:
    helm.sh/resource-policy: keep
data:
  {{- with (lookup "v1" "Secret" .Release.Namespace $name).data }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  {{- $password := randAlphaNum 32 }}
  admin-password: {{ b64enc $password }}
  users: {{ printf "admin:%s" $password | b64enc }}
  cluster-secret: {{ randAlphaNum 48 | b64enc }}
  {{- end }}
{{- end }}
