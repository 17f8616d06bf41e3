{{- define "streamcoord.selector" -}}
app.kubernetes.io/name: streamcoord
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* The DNS name of all pods. Each pod's own name is below it. */}}
{{- define "streamcoord.domain" -}}
{{ .Release.Name }}-silos.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "streamcoord.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" .Release.Name) }}
{{- end }}

{{- define "streamcoord.authSecret" -}}
{{ .Values.auth.existingSecret | default (printf "%s-auth" .Release.Name) }}
{{- end }}

{{/* Helm reads numbers as floats, and would print a large one with an exponent. */}}
{{- define "streamcoord.text" -}}
{{ if kindIs "float64" . }}{{ int64 . }}{{ else }}{{ . }}{{ end }}
{{- end }}

{{/* What the silos' pods and the scaling job's have in common. */}}
{{- define "streamcoord.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "streamcoord.container" -}}
image: "{{ .Values.image.repository }}:{{ include "streamcoord.text" .Values.image.tag }}"
securityContext:
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The silo options that are plain values. The user's replace them. */}}
{{- define "streamcoord.options" -}}
{{- $host := printf "$(POD_NAME).%s" (include "streamcoord.domain" .) -}}
{{- $external := .Values.external.domain -}}
# A subdirectory, because a new volume is not always empty.
DataDirectory: /data/streamcoord
Topics:DefaultReplicationFactor: 3
Topics:Defaults: min.insync.replicas=2
Tls:CertificatePath: /tls/tls.crt
Tls:KeyPath: /tls/tls.key
Authorization:Enabled: true
Authorization:AllowIfNoAcl: false
Authorization:SuperUsers: User:admin
Kafka:Listeners: INTERNAL://0.0.0.0:9092{{ if $external }},EXTERNAL://0.0.0.0:9094{{ end }}
Kafka:AdvertisedListeners: INTERNAL://{{ $host }}:9092{{ with $external }},EXTERNAL://$(POD_NAME).{{ . }}:9094{{ end }}
Kafka:ListenerSecurityProtocolMap: INTERNAL:SASL_SSL{{ if $external }},EXTERNAL:SASL_SSL{{ end }}
ZooKeeper:Endpoint: 0.0.0.0:2181
ZooKeeper:Security: Ssl
ZooKeeper:RequiredAuthSchemes: sasl
Http:Endpoint: 0.0.0.0:8080
Http:AdvertisedEndpoint: {{ $host }}:8080
Http:Security: Ssl
Http:RequiresLogin: true
Orleans:SiloEndpoint: $(POD_IP):11111
Orleans:GatewayEndpoint: $(POD_IP):30000
Orleans:Security: Ssl
{{- if not .Values.postgresql.existingSecret }}
Cluster:Nodes: {{ include "streamcoord.domain" . }}
Cluster:Endpoint: $(POD_IP):11110
{{- end }}
{{- $tier := (.Values.tier).bucket }}
{{- with $tier }}
Tier:Location: {{ quote . }}
{{- end }}
{{- with .Values.backup }}
{{- if .schedule }}
{{- if or (and .bucket .existingClaim) (not (or .bucket .existingClaim $tier)) }}
{{- fail "backup.schedule needs one place for the backups. Set either backup.bucket or backup.existingClaim." }}
{{- end }}
Backup:Schedule: {{ quote .schedule }}
Backup:Keep: {{ .keep }}
Backup:Target: {{ empty .existingClaim | ternary (.bucket | default $tier) "/backups/streamcoord" | quote }}
{{- end }}
{{- end }}
{{- end }}
