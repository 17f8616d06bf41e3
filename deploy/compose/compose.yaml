# Three silos on one machine. Run `docker compose up` in this directory.
# Loopback ports: Kafka 9092 to 9094, ZooKeeper 2181 to 2183, HTTP 8080 to 8082.
# Containers on the streamcoord_streamcoord network use silo1:19092,silo2:19092,silo3:19092 for Kafka and silo1:2181,silo2:2181,silo3:2181
# for ZooKeeper.
# `docker compose --profile monitoring up` also starts Prometheus with the alerts on 9090 and Grafana with the dashboard on 3000.
# For a cluster on PostgreSQL, add postgresql.yaml. For TLS and logins, add secure.yaml.
name: streamcoord

x-silo: &silo
  image: streamcoord
  restart: unless-stopped
  stop_grace_period: 40s

x-environment: &environment
  StreamCoord__DataDirectory: /data
  # No TLS and no logins: the ports are published on loopback only. Volumes that secure.yaml has secured are refused.
  StreamCoord__Security__Enabled: unchanged
  StreamCoord__Cluster__Nodes: 172.28.5.11,172.28.5.12,172.28.5.13
  StreamCoord__Kafka__ListenerSecurityProtocolMap: INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT
  StreamCoord__ZooKeeper__Endpoint: 0.0.0.0:2181

services:
  silo1:
    <<: *silo
    build:
      context: ../..
      dockerfile: deploy/Dockerfile
      args:
        USER_ID: "10001"
    environment:
      <<: *environment
      StreamCoord__NodeId: "1"
      StreamCoord__Kafka__Listeners: INTERNAL://0.0.0.0:19092,EXTERNAL://0.0.0.0:9092
      StreamCoord__Kafka__AdvertisedListeners: INTERNAL://silo1:19092,EXTERNAL://localhost:9092
      StreamCoord__Http__Endpoint: 0.0.0.0:8080
      StreamCoord__Http__AdvertisedEndpoint: localhost:8080
      StreamCoord__Orleans__SiloEndpoint: 172.28.5.11:11111
      StreamCoord__Orleans__GatewayEndpoint: 172.28.5.11:30000
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:2181:2181", "127.0.0.1:8080:8080"]
    volumes: [silo1:/data]
    networks:
      streamcoord:
        ipv4_address: 172.28.5.11

  silo2:
    <<: *silo
    # Reuses the image built for silo1.
    pull_policy: never
    environment:
      <<: *environment
      StreamCoord__NodeId: "2"
      StreamCoord__Kafka__Listeners: INTERNAL://0.0.0.0:19092,EXTERNAL://0.0.0.0:9093
      StreamCoord__Kafka__AdvertisedListeners: INTERNAL://silo2:19092,EXTERNAL://localhost:9093
      StreamCoord__Http__Endpoint: 0.0.0.0:8081
      StreamCoord__Http__AdvertisedEndpoint: localhost:8081
      StreamCoord__Orleans__SiloEndpoint: 172.28.5.12:11111
      StreamCoord__Orleans__GatewayEndpoint: 172.28.5.12:30000
    ports: ["127.0.0.1:9093:9093", "127.0.0.1:2182:2181", "127.0.0.1:8081:8081"]
    volumes: [silo2:/data]
    networks:
      streamcoord:
        ipv4_address: 172.28.5.12

  silo3:
    <<: *silo
    # Reuses the image built for silo1.
    pull_policy: never
    environment:
      <<: *environment
      StreamCoord__NodeId: "3"
      StreamCoord__Kafka__Listeners: INTERNAL://0.0.0.0:19092,EXTERNAL://0.0.0.0:9094
      StreamCoord__Kafka__AdvertisedListeners: INTERNAL://silo3:19092,EXTERNAL://localhost:9094
      StreamCoord__Http__Endpoint: 0.0.0.0:8082
      StreamCoord__Http__AdvertisedEndpoint: localhost:8082
      StreamCoord__Orleans__SiloEndpoint: 172.28.5.13:11111
      StreamCoord__Orleans__GatewayEndpoint: 172.28.5.13:30000
    ports: ["127.0.0.1:9094:9094", "127.0.0.1:2183:2181", "127.0.0.1:8082:8082"]
    volumes: [silo3:/data]
    networks:
      streamcoord:
        ipv4_address: 172.28.5.13

  prometheus:
    profiles: [monitoring]
    image: prom/prometheus:v3.5.0
    command: [--config.file=/etc/prometheus/prometheus.yaml, --storage.tsdb.path=/prometheus]
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ../prometheus:/etc/prometheus:ro
      - prometheus:/prometheus
    networks: [streamcoord]

  grafana:
    profiles: [monitoring]
    image: grafana/grafana:13.2.3
    restart: unless-stopped
    environment:
      # Anonymous users on loopback have read-only access. Log in as admin to make changes.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /var/lib/grafana/dashboards/streamcoord.json
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ../grafana/provisioning:/etc/grafana/provisioning:ro
      - ../grafana/streamcoord.json:/var/lib/grafana/dashboards/streamcoord.json:ro
      - grafana:/var/lib/grafana
    networks: [streamcoord]

networks:
  streamcoord:
    ipam:
      config: [{ subnet: 172.28.5.0/24 }]

volumes:
  grafana:
  prometheus:
  silo1:
  silo2:
  silo3:
