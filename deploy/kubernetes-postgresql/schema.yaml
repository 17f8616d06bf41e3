# Applies any missing scripts from db/postgresql. Silos that start before the job finishes report an error and restart.
apiVersion: batch/v1
kind: Job
metadata:
  name: streamcoord-schema
spec:
  backoffLimit: 20
  # Jobs are immutable, so this one must be recreated for a newer version's scripts.
  ttlSecondsAfterFinished: 600
  template:
    metadata:
      labels:
        app.kubernetes.io/name: streamcoord-schema
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: psql
          image: postgres:17
          command: [/bin/sh, -ec]
          args:
            - |
              query() { psql --no-psqlrc --tuples-only --no-align --set ON_ERROR_STOP=1 --command "$1" "$DATABASE"; }
              for script in /schema/*.sql; do
                version=$(basename "$script" | cut -c 1-4)
                if [ "$(query "SELECT to_regclass('schema_version') IS NOT NULL")" = t ] && [ "$(query "SELECT count(*) FROM schema_version WHERE abs(version) = $version")" = 1 ]; then
                  echo "$script is applied already."
                else
                  psql --no-psqlrc --set ON_ERROR_STOP=1 --file "$script" "$DATABASE"
                fi
              done
          env:
            - name: DATABASE
              valueFrom:
                secretKeyRef:
                  name: streamcoord-database
                  key: url
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: schema
              mountPath: /schema
              readOnly: true
      volumes:
        - name: schema
          configMap:
            name: streamcoord-schema
