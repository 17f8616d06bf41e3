# Runs the silos on PostgreSQL: docker compose --file compose.yaml --file postgresql.yaml up
x-on-database: &on-database
  depends_on:
    database:
      condition: service_healthy
  environment:
    StreamCoord__Cluster__Nodes: ""
    StreamCoord__Cluster__ConnectionString: Host=database;Database=streamcoord;Username=streamcoord;Password=streamcoord
    StreamCoord__Topics__DefaultReplicationFactor: "3"
    StreamCoord__Topics__Defaults: min.insync.replicas=2

services:
  database:
    image: postgres:17
    environment:
      POSTGRES_USER: streamcoord
      POSTGRES_PASSWORD: streamcoord
      POSTGRES_DB: streamcoord
    volumes:
      - database:/var/lib/postgresql/data
      - ../../db/postgresql:/docker-entrypoint-initdb.d:ro
    healthcheck:
      # Check over TCP: while the init scripts run, the server listens only on its Unix socket.
      test: [CMD-SHELL, "pg_isready --host 127.0.0.1 --username streamcoord --dbname streamcoord"]
      interval: 2s
      timeout: 2s
      retries: 30
    networks:
      streamcoord:
        ipv4_address: 172.28.5.10

  silo1: *on-database
  silo2: *on-database
  silo3: *on-database

volumes:
  database:
