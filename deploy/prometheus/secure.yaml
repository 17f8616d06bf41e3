# Scrapes silos that run with --secure. docs/operating/monitoring.md shows how to create the user.
# Put two files beside this one: the cluster's ca.pem, and prometheus.password with that user's password.
# A target's host must be a name in the silo's certificate: its address, an advertised name, or one of Security:Hosts.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: streamcoord
    scheme: https
    tls_config:
      ca_file: ca.pem
    basic_auth:
      username: prometheus
      password_file: prometheus.password
    static_configs:
      - targets: ["silo1:8080", "silo2:8081", "silo3:8082"]
