# Prometheus configuration for the profile `monitoring` of docker-compose.yml. docs/monitoring.md
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files: [alerts.yml]

# Add an Alertmanager here for alerts by mail or chat:
# alerting: { alertmanagers: [{ static_configs: [{ targets: ["alertmanager:9093"] }] }] }

scrape_configs:
  - job_name: folio
    static_configs:
      - targets: ["folio-1:8080", "folio-2:8080", "folio-3:8080"]

  # For the profiles `five` and `stores`. Without them these names don't resolve, and nothing is scraped.
  - job_name: optional
    dns_sd_configs:
      - { names: [folio-4, folio-5, stock, store-s1, store-s2, store-s3, store-s4], type: A, port: 8080 }
    relabel_configs:
      - { target_label: job, replacement: folio }
