# Runs before Helm changes anything. If it fails or takes too long, no pod is deleted.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-scale
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 3
  template:
    spec:
      {{- include "streamcoord.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: scale
          {{- include "streamcoord.container" . | nindent 10 }}
          command: [streamcoord]
          args: [cluster, scale, {{ quote .Values.replicas }}]
          env:
            - name: PASSWORD
              valueFrom: {secretKeyRef: {name: {{ include "streamcoord.authSecret" . }}, key: admin-password}}
            - {name: STREAMCOORD_USER, value: "admin:$(PASSWORD)"}
            - {name: STREAMCOORD_URL, value: "https://{{ .Release.Name }}.{{ .Release.Namespace }}.svc:8080"}
            - {name: STREAMCOORD_CACERT, value: /tls/ca.crt}
          volumeMounts:
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        - name: tls
          secret:
            secretName: {{ include "streamcoord.tlsSecret" . }}
            items: [{key: ca.crt, path: ca.crt}]
