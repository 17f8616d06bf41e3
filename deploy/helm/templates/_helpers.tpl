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

{{/* Empty if Kubernetes updates the pods. The value is missing after helm upgrade --reuse-values from a chart without it. */}}
{{- define "streamcoord.hasUpdater" -}}
{{ if ne (toString .Values.updater) "false" }}true{{ end }}
{{- end }}

{{/* The account of the silos and the scaling job, which do not call Kubernetes. */}}
{{- define "streamcoord.account" -}}
automountServiceAccountToken: false
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- end }}

{{/* What all pods have in common. */}}
{{- define "streamcoord.pod" -}}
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

{{/* A container that runs the tool. A ResourceQuota admits only containers with requests and limits. */}}
{{- define "streamcoord.tool" -}}
{{- $default := dict "requests" (dict "cpu" "10m" "memory" "128Mi") "limits" (dict "cpu" "500m" "memory" "256Mi") -}}
{{ include "streamcoord.container" . }}
command: [streamcoord]
resources: {{ .Values.toolResources | default $default | toJson }}
{{- end }}

{{/* The silo options that are plain values. The user's replace them. */}}
{{- define "streamcoord.options" -}}
{{- $host := printf "$(POD_NAME).%s" (include "streamcoord.domain" .) -}}
{{- $external := .Values.external.domain -}}
{{- $isIPv6 := eq (toString .Values.ipFamily) "IPv6" -}}
{{- $any := $isIPv6 | ternary "[::]" "0.0.0.0" -}}
{{- $ip := $isIPv6 | ternary "[$(POD_IP)]" "$(POD_IP)" -}}
# A subdirectory, because a new volume is not always empty.
DataDirectory: /data/streamcoord
Topics:DefaultReplicationFactor: 3
Topics:Defaults: min.insync.replicas=2
Tls:CertificatePath: /tls/tls.crt
Tls:KeyPath: /tls/tls.key
Authorization:Enabled: true
Authorization:AllowIfNoAcl: false
Authorization:SuperUsers: User:admin
Kafka:Listeners: INTERNAL://{{ $any }}:9092{{ if $external }},EXTERNAL://{{ $any }}:9094{{ end }}
Kafka:AdvertisedListeners: INTERNAL://{{ $host }}:9092{{ with $external }},EXTERNAL://$(POD_NAME).{{ . }}:9094{{ end }}
Kafka:ListenerSecurityProtocolMap: INTERNAL:SASL_SSL{{ if $external }},EXTERNAL:SASL_SSL{{ end }}
ZooKeeper:Endpoint: "{{ $any }}:2181"
ZooKeeper:Security: Ssl
Security:Enabled: {{ .Values.secure | default false }}
{{- if not .Values.secure }}
ZooKeeper:RequiredAuthSchemes: sasl
{{- end }}
Http:Endpoint: "{{ $any }}:8080"
Http:AdvertisedEndpoint: {{ $host }}:8080
Http:Security: Ssl
Http:RequiresLogin: true
Orleans:SiloEndpoint: "{{ $ip }}:11111"
Orleans:GatewayEndpoint: "{{ $ip }}:30000"
Orleans:Security: Ssl
{{- if not .Values.postgresql.existingSecret }}
Cluster:Nodes: {{ include "streamcoord.domain" . }}
Cluster:Endpoint: "{{ $ip }}:11110"
{{- end }}
{{- if (.Values.kerberos).existingSecret }}
Kerberos:KeytabPath: /kerberos/keytab
{{- end }}
{{- $tier := (.Values.tier).bucket }}
{{- with $tier }}
Tier:Location: {{ quote . }}
{{- end }}
{{- with .Values.backup }}
{{- if .existingKeySecret }}
Backup:KeyFile: /backup-keys/keys
{{- end }}
{{- if .schedule }}
{{- if or (and .bucket .existingClaim) (not (or .bucket .existingClaim $tier)) }}
{{- fail "backup.schedule needs one place for the backups. Set either backup.bucket or backup.existingClaim." }}
{{- end }}
Backup:Schedule: {{ quote .schedule }}
Backup:Keep: {{ .keep }}
{{- if .incremental }}
Backup:Incremental: true
Backup:KeepDays: {{ .keepDays }}
{{- end }}
Backup:Target: {{ empty .existingClaim | ternary (.bucket | default $tier) "/backups/streamcoord" | quote }}
{{- end }}
{{- end }}
{{- end }}
