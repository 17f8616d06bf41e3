# Requires TLS and a login on every port: docker compose --file compose.yaml --file secure.yaml up --build
# Run the tool as the administrator:  docker compose exec silo1 streamcoord users set billing
# Get the CA for clients:             docker compose cp silo1:/secrets/security/ca.pem .
# Prometheus in the monitoring profile then needs the user and the two files that ../prometheus/secure.yaml names.
x-secure: &secure
  depends_on:
    secrets:
      condition: service_completed_successfully
  environment:
    StreamCoord__Security__Enabled: "true"
    StreamCoord__Security__Directory: /secrets/security
    StreamCoord__Kafka__ListenerSecurityProtocolMap: INTERNAL:SASL_SSL,EXTERNAL:SASL_SSL
    STREAMCOORD_PROFILE: /data/profile.json
  volumes: ["secrets:/secrets:ro"]

services:
  # A new volume takes the owner of the image's /data, which is the silos' user.
  secrets:
    image: streamcoord
    pull_policy: never
    entrypoint: [sh, -c, "test -d /data/security || streamcoord security init /data/security"]
    volumes: ["secrets:/data"]
    network_mode: none
  silo1: *secure
  silo2: *secure
  silo3: *secure
  prometheus:
    command: [--config.file=/etc/prometheus/secure.yaml, --storage.tsdb.path=/prometheus]

volumes:
  secrets:
