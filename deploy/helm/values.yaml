# See docs/operating/kubernetes.md.

# The number of silos. Change it only through Helm, which first moves the replicas off the silos that leave.
replicas: 3
# How long that may take. Keep it below Helm's --timeout, which is 300 seconds by default.
scaleTimeoutSeconds: 270

# A pod that replaces the silos one at a time, and only while the others are ready. It needs a Role in the namespace.
# If false, Kubernetes replaces them, and may stop one while another is down.
updater: true

image:
  repository: streamcoord
  tag: latest
  pullSecrets: []

storage:
  # To grow the volumes, raise it. They never shrink.
  size: 100Gi
  # Empty for the default class.
  className: ""

resources:
  requests:
    cpu: "1"
    memory: 4Gi
  limits:
    memory: 4Gi

# For the updater and the jobs. If empty, they request 10m of CPU and 128Mi, with limits of 500m and 256Mi.
toolResources: {}

# An existing service account for the silos, such as one with a cloud role. Empty for the default account.
serviceAccountName: ""

# Further labels of the silos' pods, such as azure.workload.identity/use: "true".
podLabels: {}

# The family of the pods' first address: IPv4 or IPv6.
ipFamily: IPv4

# Two silos on one machine would fail together. Turn this off only for a trial.
oneSiloPerNode: true
nodeSelector: {}
tolerations: []

# Every port always needs TLS and a login. This adds the rest of `--secure`: service znodes and metrics need Describe on the cluster,
# stored users can log in to ZooKeeper, and no option can open a port.
secure: true

tls:
  # A secret with tls.crt, tls.key and ca.crt, as cert-manager writes it. If empty, the chart creates an authority and a certificate.
  existingSecret: ""

auth:
  # A secret with admin-password, cluster-secret (32 characters or more), and users (user:password, separated by commas, with admin).
  # If empty, the chart creates one.
  existingSecret: ""

kerberos:
  # A secret with keytab, which has the keys of every pod's services. If empty, Kerberos is off.
  existingSecret: ""
  # A config map with krb5.conf, which names the KDC. Only mirrors that log in with Kerberos need it.
  existingConfigMap: ""

external:
  # If set, each pod gets a load balancer for Kafka clients outside Kubernetes, and advertises <pod>.<domain>:9094.
  domain: ""
  annotations: {}

backup:
  # A cron expression, in UTC. Empty for no backups.
  schedule: ""
  keep: 7
  # Uploads only new records, so that the schedule can be every few minutes. One backup a day then stays for keepDays.
  incremental: false
  keepDays: 7
  # Either s3://bucket/prefix or azure://container/prefix, and a secret whose keys are variables, such as AWS_ACCESS_KEY_ID or
  # AZURE_STORAGE_CONNECTION_STRING,
  bucket: ""
  existingSecret: ""
  # or a volume claim that all pods can write.
  existingClaim: ""
  # A secret with keys, the file of "streamcoord backups add-key". It encrypts all backups and the tier.
  existingKeySecret: ""

tier:
  # A bucket or container for tiered topics, reached with backup.existingSecret. It also takes backups that have no other place.
  bucket: ""

postgresql:
  # A secret with connection-string, for a database that has the scripts in db/postgresql. If empty, the silos use their own quorum.
  existingSecret: ""

serviceMonitor:
  # With secure: a secret with the username and password of a user who may describe the cluster, topics and groups.
  existingSecret: ""
  enabled: false
  labels: {}

# Further silo options, such as "Balance:HealAfterMs": 600000. See docs/operating/configuration.md.
options: {}

# Further environment variables of the silos, as in a container's env. For an OpenTelemetry collector:
#   - {name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://collector:4317"}
env: []
