# What Prometheus reads, for the profile `monitoring` of docker-compose.yml. docs/monitoring.md
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files: [alerts.yml]

# Add an Alertmanager here for alerts by mail or chat:
# alerting: { alertmanagers: [{ static_configs: [{ targets: ["alertmanager:9093"] }] }] }

scrape_configs:
  - job_name: folio
    static_configs:
      # Of five nodes name folio-4 and folio-5, too.
      - targets: ["folio-1:8080", "folio-2:8080", "folio-3:8080"]

  # For the profile `stores`. Without it these names don't resolve, and nothing is scraped.
  - job_name: stores
    dns_sd_configs:
      - { names: [stock, store-s1, store-s2, store-s3, store-s4], type: A, port: 8080 }
    relabel_configs:
      - { target_label: job, replacement: folio }
