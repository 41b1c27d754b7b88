# Three nodes:  docker compose up --build
# Five nodes:   docker compose --profile five up -d --wait
# One address:  docker compose --profile proxy up --build        REST at 127.0.0.1:8000, gRPC at 127.0.0.1:9000
# Monitoring:   docker compose --profile monitoring up --build   then http://127.0.0.1:3000
# Learners:     docker compose up --build --scale learner=2
# Stores:       docker compose --env-file cluster/stores.env --profile stores up --build
#               If you have a .env, add --env-file .env before the other --env-file.
#
# Put keys and settings into .env. Upgrades, backups and TLS: docs/operations/containers.md#compose
#
# REST is on 127.0.0.1:8080, 8081, ..., gRPC on 127.0.0.1:9090, 9091, ...
name: folio

x-logging: &logging
  driver: json-file
  options: { max-size: 10m, max-file: "3" }

x-env-file: &env-file
  - { path: .env, required: false }

x-node: &node
  image: folio:local
  # Only folio-1 builds it: concurrent builds would take the tag from each other.
  pull_policy: never
  init: true
  restart: unless-stopped
  logging: *logging
  env_file: *env-file
  read_only: true
  configs:
    - source: sequences
      target: /etc/folio/sequences.yaml
  # Longer than a node takes to hand leadership over, drain and close.
  stop_grace_period: 30s
  # A node verifies its files before it opens its port, which can take many minutes. The check waits for that, and then
  # for up to two minutes more. A long start_period would also hide a node that listens, but never gets ready.
  healthcheck:
    test:
      - CMD
      - node
      - -e
      - |
        const web = require(process.env.TLS_DIR || process.env.FOLIO_TLS_DIR ? 'https' : 'http');
        const request = { host: '127.0.0.1', port: 8080, path: '/ready', rejectUnauthorized: false, agent: false };
        // The peer port, 7070, is still open if only the worker processes have failed.
        const hasStarted = () => /:1B9E 0+:0000 0A/.test(require('fs').readFileSync('/proc/net/tcp', 'utf8'));
        let waitsUntil = 0;
        function failed(error) {
          if (error?.code === 'ECONNREFUSED' && !hasStarted()) waitsUntil = Date.now() + 120000;
          if (Date.now() >= waitsUntil) process.exit(1);
          setTimeout(ask, 1000);
        }
        function ask() {
          web.get({ ...request, signal: AbortSignal.timeout(30000) }, (answer) => {
            if (answer.statusCode === 200) process.exit(0);
            answer.resume();
            failed();
          }).on('error', failed);
        }
        ask();
    interval: 5s
    timeout: 24h
    # On a busy machine, a node takes up to a minute to be ready.
    start_period: 120s
    retries: 3

# These lines of .env are for Compose itself. If they reached the nodes, changing one would restart them all at once.
x-not-for-nodes: &not-for-nodes
  COMPOSE_PROFILES: ""
  FOLIO_ARCHIVE_DIR: ""
  FOLIO_BACKUP_KEY: ""
  FOLIO_GRAFANA_PASSWORD: ""
  FOLIO_KEEP_BACKUPS: ""

# These can also come from the shell or an --env-file. Backups and restores need them too.
x-passed-on: &passed-on
  FOLIO_API_KEYS:
  FOLIO_ADMIN_API_KEYS:
  FOLIO_MONITORING_KEYS:
  FOLIO_TRUSTED_PROXIES:
  FOLIO_LOG_LEVEL:
  FOLIO_LOG_REQUESTS:
  FOLIO_SHUTDOWN_DRAIN_MS:
  FOLIO_HOLD_LEVEL:
  FOLIO_ORDERS_ENABLED:
  FOLIO_USERS_PORT:
  FOLIO_ORDERS_PORT:
  FOLIO_AUDIT_LOGS_PORT:

x-common: &common
  <<: [*not-for-nodes, *passed-on]
  # Advice then names cluster/compose.sh.
  FOLIO_COMPOSE: "true"

# BACKUP_TO can also be s3://bucket/path. An empty value turns the archive off.
x-archive: &archive
  BACKUP_TO: ${BACKUP_TO-/archive}

# FOLIO_ARCHIVE_DIR replaces the volume with a folder of this machine.
x-archive-volume: &archive-volume "${FOLIO_ARCHIVE_DIR:-archive}:/archive"

# SIGNING_KEY_FILE, with or without the prefix FOLIO_, names a file of this machine. The result is FILE:/signing-key.pem,
# or without the setting an empty volume that nothing reads. Unlike with `configs`, a missing file doesn't stop the nodes.
x-signing-key: &signing-key "${FOLIO_SIGNING_KEY_FILE:-${SIGNING_KEY_FILE:+${SIGNING_KEY_FILE:-}:}}${FOLIO_SIGNING_KEY_FILE:+:}/signing-key.pem"

# HOST and the ports are fixed, because .env may also be used for a node outside of a container.
x-settings: &settings
  <<: [*common, *archive]
  HOST: 0.0.0.0
  PORT: "8080"
  GRPC_PORT: "9090"
  PEER_PORT: "7070"
  DATA_DIR: /data
  # Ports are only published on loopback, and the containers have their own network, so a trial needs neither keys nor
  # certificates. These two never weaken API_KEYS or PEER_TLS_DIR. Set those before you publish a port on another address.
  ALLOW_ANONYMOUS: ${ALLOW_ANONYMOUS:-true}
  ALLOW_PLAIN_PEERS: ${ALLOW_PLAIN_PEERS:-true}
  SEQUENCES_FILE: /etc/folio/sequences.yaml
  SIGNING_KEY_FILE: ${SIGNING_KEY_FILE:+/signing-key.pem}
  FOLIO_SIGNING_KEY_FILE: ${FOLIO_SIGNING_KEY_FILE:+/signing-key.pem}
  AUTO_REJOIN: ${AUTO_REJOIN:-true}
  # The proxy checks /ready twice a second.
  SHUTDOWN_DRAIN_MS: ${FOLIO_SHUTDOWN_DRAIN_MS:-${SHUTDOWN_DRAIN_MS:-1000}}

x-voter: &voter
  <<: *settings
  VOTER: "true"
  LEAVE: "false"
  # These nodes create the cluster. The others join it.
  PEERS: ${FOLIO_PEERS:-1=folio-1:7070,2=folio-2:7070,3=folio-3:7070}
  # Voters find each other through PEERS, whatever .env says.
  JOIN: ""
  # If the first three lose their volumes, they find these and don't create a second cluster.
  OTHER_PEERS: folio-4:7070,folio-5:7070

x-later-voter: &later-voter
  <<: *voter
  # These two find their own id in PEERS, and join the running cluster.
  PEERS: ${FOLIO_PEERS:-1=folio-1:7070,2=folio-2:7070,3=folio-3:7070,4=folio-4:7070,5=folio-5:7070}

x-learner: &learner
  <<: *settings
  NODE_ID: auto
  VOTER: "false"
  LEAVE: "false"
  PEERS: ""
  JOIN: ${FOLIO_JOIN:-folio-1:7070,folio-2:7070,folio-3:7070}
  # Only voters open the ports of older services: stock and stores use the same numbers for other things.
  USERS_PORT: ""
  ORDERS_PORT: ""
  AUDIT_LOGS_PORT: ""
  INVENTORY_PORT: ""
  INVENTORY_METRICS_PORT: ""
  FOLIO_USERS_PORT: ""
  FOLIO_ORDERS_PORT: ""
  FOLIO_AUDIT_LOGS_PORT: ""
  FOLIO_INVENTORY_PORT: ""
  FOLIO_INVENTORY_METRICS_PORT: ""

x-shop: &shop
  <<: *node
  profiles: [stores]
  depends_on: [folio-1, folio-2, folio-3]

services:
  # /tmp is a volume, because `docker compose cp` can't read a tmpfs. /tls is an empty one unless FOLIO_CERTS is set.
  folio-1:
    <<: *node
    build: .
    environment:
      <<: *voter
      NODE_ID: "1"
      ADVERTISE_ADDRESS: folio-1
    ports: ["127.0.0.1:${FOLIO_REST_PORTS:-808}0:8080", "127.0.0.1:9090:9090"]
    volumes: ["folio-1:/data", *archive-volume, /tmp, "${FOLIO_CERTS:+${FOLIO_CERTS:-}/node-1:}/tls", *signing-key]

  folio-2:
    <<: *node
    environment:
      <<: *voter
      NODE_ID: "2"
      ADVERTISE_ADDRESS: folio-2
    ports: ["127.0.0.1:${FOLIO_REST_PORTS:-808}1:8080", "127.0.0.1:9091:9090"]
    volumes: ["folio-2:/data", *archive-volume, /tmp, "${FOLIO_CERTS:+${FOLIO_CERTS:-}/node-2:}/tls", *signing-key]

  folio-3:
    <<: *node
    environment:
      <<: *voter
      NODE_ID: "3"
      ADVERTISE_ADDRESS: folio-3
    ports: ["127.0.0.1:${FOLIO_REST_PORTS:-808}2:8080", "127.0.0.1:9092:9090"]
    volumes: ["folio-3:/data", *archive-volume, /tmp, "${FOLIO_CERTS:+${FOLIO_CERTS:-}/node-3:}/tls", *signing-key]

  folio-4:
    <<: *node
    profiles: [five]
    environment:
      <<: *later-voter
      NODE_ID: "4"
      ADVERTISE_ADDRESS: folio-4
    ports: ["127.0.0.1:${FOLIO_REST_PORTS:-808}3:8080", "127.0.0.1:9093:9090"]
    volumes: ["folio-4:/data", *archive-volume, /tmp, "${FOLIO_CERTS:+${FOLIO_CERTS:-}/node-4:}/tls", *signing-key]

  folio-5:
    <<: *node
    profiles: [five]
    environment:
      <<: *later-voter
      NODE_ID: "5"
      ADVERTISE_ADDRESS: folio-5
    ports: ["127.0.0.1:${FOLIO_REST_PORTS:-808}4:8080", "127.0.0.1:9094:9090"]
    volumes: ["folio-5:/data", *archive-volume, /tmp, "${FOLIO_CERTS:+${FOLIO_CERTS:-}/node-5:}/tls", *signing-key]

  # None without --scale, and at most ten (the ports below). They serve reads and forward draws, but never vote.
  learner:
    <<: *node
    # Learners stop first, while the cluster can still remove them.
    depends_on: [folio-1, folio-2, folio-3]
    deploy:
      replicas: 0
    environment:
      <<: *learner
      ADVERTISE_ADDRESS: auto
      LEAVE: "true"
    # Each container keeps its data in its own anonymous volume.
    volumes:
      [*archive-volume, /tmp, &learner-certificate "${FOLIO_CERTS:+${FOLIO_CERTS:-}/node-auto:}/tls", *signing-key]
    ports: ["127.0.0.1:8090-8099:8080", "127.0.0.1:9100-9109:9090"]

  # Stock and four stores, on the ports the old inventory system used. cluster/stores.env moves the nodes above to other ports.
  stock:
    <<: *shop
    environment:
      <<: *learner
      ADVERTISE_ADDRESS: stock
      INVENTORY_PORT: "8081"
      INVENTORY_METRICS_PORT: "9080"
    ports: ["127.0.0.1:8081:8081", "127.0.0.1:9080:9080"]
    volumes: ["stock:/data", *archive-volume, /tmp, *learner-certificate, *signing-key]
    networks: { default: { aliases: [inventory-management-system] } }

  store-s1:
    <<: *shop
    environment:
      <<: *learner
      ADVERTISE_ADDRESS: store-s1
      STORE_ID: s1
      STORE_PORT: "8083"
      STORE_PAGE_PORT: "3010"
    ports: ["127.0.0.1:8083:8083", "127.0.0.1:3010:3010"]
    volumes: ["store-s1:/data", *archive-volume, /tmp, *learner-certificate, *signing-key]

  store-s2:
    <<: *shop
    environment:
      <<: *learner
      ADVERTISE_ADDRESS: store-s2
      STORE_ID: s2
      STORE_PORT: "8083"
      STORE_PAGE_PORT: "3010"
    ports: ["127.0.0.1:8084:8083", "127.0.0.1:3011:3010"]
    volumes: ["store-s2:/data", *archive-volume, /tmp, *learner-certificate, *signing-key]

  store-s3:
    <<: *shop
    environment:
      <<: *learner
      ADVERTISE_ADDRESS: store-s3
      STORE_ID: s3
      STORE_PORT: "8083"
      STORE_PAGE_PORT: "3010"
    ports: ["127.0.0.1:8085:8083", "127.0.0.1:3012:3010"]
    volumes: ["store-s3:/data", *archive-volume, /tmp, *learner-certificate, *signing-key]

  store-s4:
    <<: *shop
    environment:
      <<: *learner
      ADVERTISE_ADDRESS: store-s4
      STORE_ID: s4
      STORE_PORT: "8083"
      STORE_PAGE_PORT: "3010"
    ports: ["127.0.0.1:8086:8083", "127.0.0.1:3013:3010"]
    volumes: ["store-s4:/data", *archive-volume, /tmp, *learner-certificate, *signing-key]

  # Keeps seven daily backups; docs/operations/containers.md#back-up-and-restore
  backup:
    image: folio:local
    pull_policy: never
    init: true
    profiles: [backups]
    # It exits if its first backup fails, for example because no node is up yet.
    depends_on: { folio-1: &ready { condition: service_healthy }, folio-2: *ready, folio-3: *ready }
    restart: unless-stopped
    logging: *logging
    read_only: true
    command: [backup, /data, --every, 24h, --keep, "7"]
    healthcheck:
      test: [CMD-SHELL, "find /data -maxdepth 1 -name 'folio-*.backup' -mmin -1500 | grep -q ."]
      interval: 5s
      start_period: 30m
    env_file: *env-file
    environment:
      <<: [*not-for-nodes, *passed-on]
      FOLIO_SERVER: folio-1:8080,folio-2:8080,folio-3:8080
      # Default: the first of ADMIN_API_KEYS.
      FOLIO_API_KEY: ${FOLIO_BACKUP_KEY:-}
    volumes: ["backups:/data", /tmp, &authority "${FOLIO_CERTS:+${FOLIO_CERTS:-}/ca.crt:}/tls/ca.crt"]

  # For `cluster/compose.sh restore` and `recover`, which stop the nodes first.
  restore: &restore
    image: folio:local
    pull_policy: never
    profiles: [restore]
    logging: *logging
    read_only: true
    command: [restore, --help]
    healthcheck: { disable: true }
    env_file: *env-file
    environment:
      <<: [*common, *archive]
    volumes:
      - *archive-volume
      - backups:/backups:ro
      - folio-1:/data
      - folio-2:/nodes/2
      - folio-3:/nodes/3
      - folio-4:/nodes/4
      - folio-5:/nodes/5
      - /tmp

  # For `cluster/compose.sh drill`. It has none of the nodes' volumes, and can only read the archive and the backups.
  drill:
    <<: *restore
    init: true
    volumes: ["${FOLIO_ARCHIVE_DIR:-archive}:/archive:ro", "backups:/backups:ro", /data, /tmp]

  # One address for all nodes; docs/operations/containers.md#one-address-for-all-nodes
  proxy:
    image: haproxy:3.4-alpine
    profiles: [proxy]
    restart: unless-stopped
    logging: *logging
    read_only: true
    environment:
      TLS_DIR: &tls-dir ${FOLIO_TLS_DIR:-${TLS_DIR:-}}
      TRUSTED_PROXIES: ${FOLIO_TRUSTED_PROXIES:-${TRUSTED_PROXIES:-}}
    ports: ["127.0.0.1:8000:8000", "127.0.0.1:9000:9000"]
    volumes: ["./cluster/proxy/haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]

  # Metrics, dashboards and logs of the nodes above; docs/monitoring.md
  prometheus:
    image: prom/prometheus:v3.16.0
    profiles: [monitoring]
    restart: unless-stopped
    logging: *logging
    entrypoint: [sh, /etc/prometheus/start-prometheus.sh]
    command: ["--storage.tsdb.path=/prometheus/data", "--storage.tsdb.retention.time=30d"]
    environment:
      TLS_DIR: *tls-dir
      MONITORING_KEYS: ${FOLIO_MONITORING_KEYS:-${MONITORING_KEYS:-}}
    # 9090 and up are gRPC of the nodes.
    ports: ["127.0.0.1:9190:9090"]
    volumes: ["./cluster/monitoring:/etc/prometheus:ro", "prometheus:/prometheus", *authority]

  grafana:
    image: grafana/grafana:12.4.12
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
    image: grafana/loki:3.7.9
    profiles: [monitoring]
    restart: unless-stopped
    logging: *logging
    volumes: ["loki:/loki"]

  # Reads what the nodes write to their log, and nothing else of Docker.
  alloy:
    image: grafana/alloy:v1.21.2
    profiles: [monitoring]
    restart: unless-stopped
    logging: *logging
    command: ["run", "--storage.path=/var/lib/alloy/data", "/etc/alloy/logs.alloy"]
    volumes:
      - "./cluster/monitoring/logs.alloy:/etc/alloy/logs.alloy:ro"
      - "/var/run/docker.sock:/var/run/docker.sock:ro"
      - "alloy:/var/lib/alloy/data"

configs:
  # The sequences of a new cluster; docs/configuration.md#sequences-from-the-start
  sequences:
    file: ${FOLIO_SEQUENCES_FILE:-${SEQUENCES_FILE:-./cluster/sequences.yaml}}

volumes:
  archive:
  # Compose never deletes an external volume, but doesn't create it either.
  backups:
    name: ${COMPOSE_PROJECT_NAME}_backups
    external: ${FOLIO_KEEP_BACKUPS:-false}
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
