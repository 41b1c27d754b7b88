# Three nodes:  docker compose up --build
# Five nodes:   docker compose --env-file cluster/five.env --profile five up --build
#               with a .env (keys!):  docker compose --env-file .env --env-file cluster/five.env --profile five up --build
# One address:  docker compose --profile proxy up --build     REST at 127.0.0.1:8000, gRPC at 127.0.0.1:9000
# Backups:      docker compose --profile backups up --build     with FOLIO_BACKUP_KEY in .env
# Monitoring:   docker compose --profile monitoring up --build     then http://127.0.0.1:3000     (docs/monitoring.md)
# Stores:       docker compose --env-file cluster/stores.env --profile stores up --build     (docs/reference/older-services.md#stores)
#               with a .env (keys!):  docker compose --env-file .env --env-file cluster/stores.env --profile stores up --build
# Learners:     docker compose up --build --scale learner=2     (docs/operations/containers.md#learners)
#
# Compose reads .env by itself only as long as no --env-file is given: with five.env alone its keys would be gone.
# Growing from three to five, upgrades, backups: docs/operations/containers.md#containers
#
# A cluster is founded by the members that PEERS names at its very first start. REST is on 127.0.0.1:8080, 8081, ...,
# gRPC on 127.0.0.1:9090, 9091, ...; learners take the next free ones of 8090 to 8099 and 9100 to 9109.
# Without FOLIO_ADMIN_API_KEYS no caller can change definitions, reset counters or change the membership.
name: folio

x-logging: &logging
  driver: json-file
  options: { max-size: 10m, max-file: "3" }

x-node: &node
  image: folio:local
  # folio-1 builds it for all: several services would build it at the same time, and take its name from each other.
  pull_policy: never
  init: true
  restart: unless-stopped
  logging: *logging
  # Nothing is written but to volumes. /tmp is one, since `docker compose cp` takes no backup out of a tmpfs.
  read_only: true
  configs:
    - source: sequences
      target: /etc/folio/sequences.yaml
  # Longer than a node takes to hand leadership over, drain and close.
  stop_grace_period: 30s
  healthcheck:
    test:
      - CMD
      - node
      - -e
      - "require('http').get('http://127.0.0.1:8080/ready', (answer) => process.exit(answer.statusCode === 200 ? 0 : 1)).on('error', () => process.exit(1))"
    interval: 5s
    # Where a machine is busy, Node alone takes seconds to start, and a node to be ready takes a minute.
    timeout: 30s
    start_period: 120s
    retries: 3

x-settings: &settings
  LOG_LEVEL: ${FOLIO_LOG_LEVEL:-info}
  LOG_REQUESTS: ${FOLIO_LOG_REQUESTS:-false}
  API_KEYS: ${FOLIO_API_KEYS:-}
  ADMIN_API_KEYS: ${FOLIO_ADMIN_API_KEYS:-}
  MONITORING_KEYS: ${FOLIO_MONITORING_KEYS:-}
  TRUSTED_PROXIES: ${FOLIO_TRUSTED_PROXIES:-}
  ORDERS_ENABLED: ${FOLIO_ORDERS_ENABLED:-false}
  # The proxy checks /ready twice a second.
  SHUTDOWN_DRAIN_MS: ${FOLIO_SHUTDOWN_DRAIN_MS:-1000}
  HOLD_LEVEL: ${FOLIO_HOLD_LEVEL:-false}

x-environment: &environment
  <<: *settings
  # Only here: stock and stores use the same port numbers for other things.
  USERS_PORT: ${FOLIO_USERS_PORT:-}
  ORDERS_PORT: ${FOLIO_ORDERS_PORT:-}
  AUDIT_LOGS_PORT: ${FOLIO_AUDIT_LOGS_PORT:-}
  SEQUENCES_FILE: /etc/folio/sequences.yaml
  PEERS: ${FOLIO_PEERS:-1=folio-1:7070,2=folio-2:7070,3=folio-3:7070}

x-learning: &learning
  <<: *settings
  NODE_ID: auto
  JOIN: ${FOLIO_JOIN:-folio-1:7070,folio-2:7070,folio-3:7070}
  VOTER: "false"

x-beside: &beside
  <<: *node
  profiles: [stores]
  depends_on: [folio-1, folio-2, folio-3]

services:
  folio-1:
    <<: *node
    build: .
    environment:
      <<: *environment
      NODE_ID: "1"
      ADVERTISE_ADDRESS: folio-1
    ports: ["127.0.0.1:${FOLIO_REST_PORTS:-808}0:8080", "127.0.0.1:9090:9090"]
    volumes: ["folio-1:/data", /tmp]

  folio-2:
    <<: *node
    environment:
      <<: *environment
      NODE_ID: "2"
      ADVERTISE_ADDRESS: folio-2
    ports: ["127.0.0.1:${FOLIO_REST_PORTS:-808}1:8080", "127.0.0.1:9091:9090"]
    volumes: ["folio-2:/data", /tmp]

  folio-3:
    <<: *node
    environment:
      <<: *environment
      NODE_ID: "3"
      ADVERTISE_ADDRESS: folio-3
    ports: ["127.0.0.1:${FOLIO_REST_PORTS:-808}2:8080", "127.0.0.1:9092:9090"]
    volumes: ["folio-3:/data", /tmp]

  folio-4:
    <<: *node
    profiles: [five]
    environment:
      <<: *environment
      NODE_ID: "4"
      ADVERTISE_ADDRESS: folio-4
    ports: ["127.0.0.1:${FOLIO_REST_PORTS:-808}3:8080", "127.0.0.1:9093:9090"]
    volumes: ["folio-4:/data", /tmp]

  folio-5:
    <<: *node
    profiles: [five]
    environment:
      <<: *environment
      NODE_ID: "5"
      ADVERTISE_ADDRESS: folio-5
    ports: ["127.0.0.1:${FOLIO_REST_PORTS:-808}4:8080", "127.0.0.1:9094:9090"]
    volumes: ["folio-5:/data", /tmp]

  # As many as --scale says, ten at most (the ports below), none without it: every `up` of all services says it. They hold
  # all data, serve reads and forward draws; they never vote, so the quorum stays as small as it is.
  learner:
    <<: *node
    # Learners stop first: then there is a cluster that removes them.
    depends_on: [folio-1, folio-2, folio-3]
    deploy:
      replicas: 0
    environment:
      <<: *settings
      NODE_ID: auto
      ADVERTISE_ADDRESS: auto
      JOIN: ${FOLIO_JOIN:-folio-1:7070,folio-2:7070,folio-3:7070}
      VOTER: "false"
      LEAVE: "true"
    # Each container has the image's own anonymous volume for its data: they are copies, and never shared.
    volumes: [/tmp]
    ports: ["127.0.0.1:8090-8099:8080", "127.0.0.1:9100-9109:9090"]

  # Stock where callers of the old inventory system look for it: its centre, and four stores with their pages. The nodes above
  # make way for them by cluster/stores.env.
  stock:
    <<: *beside
    environment:
      <<: *learning
      ADVERTISE_ADDRESS: stock
      INVENTORY_PORT: "8081"
      INVENTORY_METRICS_PORT: "9080"
    ports: ["127.0.0.1:8081:8081", "127.0.0.1:9080:9080"]
    volumes: ["stock:/data", /tmp]
    networks: { default: { aliases: [inventory-management-system] } }

  store-s1:
    <<: *beside
    environment:
      <<: *learning
      ADVERTISE_ADDRESS: store-s1
      STORE_ID: s1
      STORE_PORT: "8083"
      STORE_PAGE_PORT: "3010"
    ports: ["127.0.0.1:8083:8083", "127.0.0.1:3010:3010"]
    volumes: ["store-s1:/data", /tmp]

  store-s2:
    <<: *beside
    environment:
      <<: *learning
      ADVERTISE_ADDRESS: store-s2
      STORE_ID: s2
      STORE_PORT: "8083"
      STORE_PAGE_PORT: "3010"
    ports: ["127.0.0.1:8084:8083", "127.0.0.1:3011:3010"]
    volumes: ["store-s2:/data", /tmp]

  store-s3:
    <<: *beside
    environment:
      <<: *learning
      ADVERTISE_ADDRESS: store-s3
      STORE_ID: s3
      STORE_PORT: "8083"
      STORE_PAGE_PORT: "3010"
    ports: ["127.0.0.1:8085:8083", "127.0.0.1:3012:3010"]
    volumes: ["store-s3:/data", /tmp]

  store-s4:
    <<: *beside
    environment:
      <<: *learning
      ADVERTISE_ADDRESS: store-s4
      STORE_ID: s4
      STORE_PORT: "8083"
      STORE_PAGE_PORT: "3010"
    ports: ["127.0.0.1:8086:8083", "127.0.0.1:3013:3010"]
    volumes: ["store-s4:/data", /tmp]

  # One a day, of which the newest seven stay; docs/operations/containers.md#back-up-the-containers
  backup:
    image: folio:local
    pull_policy: never
    init: true
    profiles: [backups]
    # The first one ends it where no node answers yet.
    restart: unless-stopped
    logging: *logging
    read_only: true
    command: [backup, /data, --every, 24h, --keep, "7"]
    healthcheck: { disable: true }
    environment:
      FOLIO_SERVER: http://folio-1:8080,http://folio-2:8080,http://folio-3:8080
      # An administrator's.
      FOLIO_API_KEY: ${FOLIO_BACKUP_KEY:-}
    volumes: ["backups:/data", /tmp]

  # One address for all nodes; docs/operations/containers.md#one-address-for-all-nodes
  proxy:
    image: haproxy:3.2-alpine
    profiles: [proxy]
    restart: unless-stopped
    logging: *logging
    read_only: true
    ports: ["127.0.0.1:8000:8000", "127.0.0.1:9000:9000"]
    volumes: ["./cluster/proxy/haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]

  # Metrics, dashboards and logs of the nodes above; docs/monitoring.md
  prometheus:
    image: prom/prometheus:v3.5.0
    profiles: [monitoring]
    restart: unless-stopped
    logging: *logging
    command: ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.retention.time=30d"]
    # 9090 and up are gRPC of the nodes.
    ports: ["127.0.0.1:9190:9090"]
    volumes: ["./cluster/monitoring:/etc/prometheus:ro", "prometheus:/prometheus"]

  grafana:
    image: grafana/grafana:12.1.1
    profiles: [monitoring]
    restart: unless-stopped
    logging: *logging
    environment:
      # Viewing needs no login; changes need the password of `admin`.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_SECURITY_ADMIN_PASSWORD: ${FOLIO_GRAFANA_PASSWORD:-admin}
      GF_ANALYTICS_REPORTING_ENABLED: "false"
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - "./cluster/monitoring/grafana:/etc/grafana/provisioning:ro"
      - "./cluster/monitoring/dashboards:/etc/dashboards:ro"
      - "grafana:/var/lib/grafana"

  loki:
    image: grafana/loki:3.5.3
    profiles: [monitoring]
    restart: unless-stopped
    logging: *logging
    volumes: ["loki:/loki"]

  # Reads what the nodes write to their log, and nothing else of Docker.
  alloy:
    image: grafana/alloy:v1.10.2
    profiles: [monitoring]
    restart: unless-stopped
    logging: *logging
    command: ["run", "--storage.path=/var/lib/alloy/data", "/etc/alloy/logs.alloy"]
    volumes:
      - "./cluster/monitoring/logs.alloy:/etc/alloy/logs.alloy:ro"
      - "/var/run/docker.sock:/var/run/docker.sock:ro"
      - "alloy:/var/lib/alloy/data"

configs:
  # What a new cluster begins with; docs/configuration.md#sequences-from-the-start
  sequences:
    file: ${FOLIO_SEQUENCES_FILE:-./cluster/sequences.yaml}

volumes:
  backups:
  folio-1:
  folio-2:
  folio-3:
  folio-4:
  folio-5:
  stock:
  store-s1:
  store-s2:
  store-s3:
  store-s4:
  prometheus:
  grafana:
  loki:
  alloy:
