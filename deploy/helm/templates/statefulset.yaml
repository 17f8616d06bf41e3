{{- $auth := include "streamcoord.authSecret" . -}}
{{- $options := include "streamcoord.options" . | fromYaml -}}
{{- range $key, $value := .Values.options }}{{ $_ := set $options $key $value }}{{ end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "streamcoord.selector" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-silos
  replicas: {{ .Values.replicas }}
  # A new cluster needs three running pods, and a restarted one two, before any is ready.
  podManagementPolicy: Parallel
  {{- if include "streamcoord.hasUpdater" . }}
  # A rolling update would delete a pod while one with a lower number is down. For the null, see handover.yaml.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  {{- else }}
  updateStrategy: {type: RollingUpdate}
  {{- end }}
  selector:
    matchLabels: {{- include "streamcoord.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "streamcoord.selector" . | fromYaml) (.Values.podLabels | default dict) | toYaml | nindent 8 }}
    spec:
      {{- include "streamcoord.pod" . | nindent 6 }}
      {{- include "streamcoord.account" . | nindent 6 }}
      terminationGracePeriodSeconds: 40
      {{- if .Values.oneSiloPerNode }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "streamcoord.selector" . | nindent 18 }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "streamcoord.selector" . | nindent 14 }}
      containers:
        - name: silo
          {{- include "streamcoord.container" . | nindent 10 }}
          {{- with .Values.backup.existingSecret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: StreamCoord__NodeId
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - name: StreamCoord__Rack
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            - name: StreamCoord__Kafka__SaslUsers
              valueFrom: {secretKeyRef: {name: {{ $auth }}, key: users}}
            - name: StreamCoord__ZooKeeper__SaslUsers
              valueFrom: {secretKeyRef: {name: {{ $auth }}, key: users}}
            - name: StreamCoord__Orleans__ClusterSecret
              valueFrom: {secretKeyRef: {name: {{ $auth }}, key: cluster-secret}}
            {{- with .Values.postgresql.existingSecret }}
            - name: StreamCoord__Cluster__ConnectionString
              valueFrom: {secretKeyRef: {name: {{ . }}, key: connection-string}}
            {{- end }}
            {{- range $key, $value := $options }}
            - name: StreamCoord__{{ replace ":" "__" $key }}
              value: {{ include "streamcoord.text" $value | quote }}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: zookeeper, containerPort: 2181}
            - {name: https, containerPort: 8080}
            - {name: gateway, containerPort: 30000}
            - {name: silo, containerPort: 11111}
            - {name: quorum, containerPort: 11110}
            {{- if .Values.external.domain }}
            - {name: external, containerPort: 9094}
            {{- end }}
          # HTTP opens only when the quorum has a majority. Allows an hour for that and for loading the znode tree.
          startupProbe:
            httpGet: {path: /health/live, port: https, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 720
          livenessProbe:
            httpGet: {path: /health/live, port: https, scheme: HTTPS}
            timeoutSeconds: 5
            failureThreshold: 6
          # So an update stops the next silo only when this one's replicas have caught up.
          readinessProbe:
            httpGet: {path: /health/in-sync, port: https, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- if (.Values.kerberos).existingSecret }}
            - {name: kerberos, mountPath: /kerberos, readOnly: true}
            {{- end }}
            {{- if (.Values.kerberos).existingConfigMap }}
            - {name: krb5, mountPath: /etc/krb5.conf, subPath: krb5.conf, readOnly: true}
            {{- end }}
            {{- if .Values.backup.existingKeySecret }}
            - {name: backup-keys, mountPath: /backup-keys, readOnly: true}
            {{- end }}
            {{- if .Values.backup.existingClaim }}
            - {name: backups, mountPath: /backups}
            {{- end }}
      volumes:
        - name: tls
          # 288 is mode 0440.
          secret: {secretName: {{ include "streamcoord.tlsSecret" . }}, defaultMode: 288}
        {{- with (.Values.kerberos).existingSecret }}
        - name: kerberos
          secret: {secretName: {{ quote . }}, defaultMode: 288}
        {{- end }}
        {{- with (.Values.kerberos).existingConfigMap }}
        - name: krb5
          configMap: {name: {{ quote . }}}
        {{- end }}
        {{- with .Values.backup.existingKeySecret }}
        - name: backup-keys
          secret: {secretName: {{ quote . }}, defaultMode: 288}
        {{- end }}
        {{- with .Values.backup.existingClaim }}
        - name: backups
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            # Kubernetes does not let this change. The updater grows the volumes themselves.
            {{- $claims := ((lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name).spec).volumeClaimTemplates }}
            {{- if and $claims (include "streamcoord.hasUpdater" .) }}
            storage: {{ (first $claims).spec.resources.requests.storage | quote }}
            {{- else }}
            storage: {{ quote .Values.storage.size }}
            {{- end }}
