# The container image.
image: folio:local
# The secrets for a private registry, as [{ name: SECRET }].
imagePullSecrets: []
# The user and group id of all pods. auto: the platform assigns them, as OpenShift does.
userId: 1000
# How many nodes vote: 3 or 5 (1 and 7 work too).
replicas: 3
# How long a rollout pauses after each pod. Kubernetes before 1.34 may ignore it: SHUTDOWN_WAIT_MS is what keeps a rollout safe.
minReadySeconds: 35
# Disk size and memory limit of each node.
storage: 10Gi
memory: 2Gi
# The storage class of all volumes, which an upgrade can't change; "": the cluster's default.
storageClass: ""
# Variables of docs/configuration.md. Keys belong in the secret that has the release's name, which must have API_KEYS.
# USERS_PORT, ORDERS_PORT, AUDIT_LOGS_PORT and INVENTORY_PORT also become ports of the service.
settings:
  LOG_LEVEL: info
  # A new cluster needs the time zone in which it dates its numbers.
  # TIME_ZONE: Europe/Berlin
  # Instead of `tls`, if your network enforces the chart's NetworkPolicy. Any pod that reaches the peer port can join the cluster.
  # ALLOW_PLAIN_PEERS: true
  # Lets any client draw while the cluster has no client keys.
  # ALLOW_ANONYMOUS: true
  # Services keep routing clients to a stopping pod for a few seconds.
  SHUTDOWN_DRAIN_MS: 5000
  # A stopping voter waits up to this long for the others to reach each other.
  # Keep it above the time for which your DNS caches a pod's old address, usually 30 s.
  SHUTDOWN_WAIT_MS: 35000
# The sequences of a new cluster, as text: --set-file sequences=sequences.yaml
sequences: ""
# true: nodes use TLS with each other, with certificates in the secrets RELEASE-node-1, -2, ... and -auto.
# With TLS_DIR: /tls in the settings, clients use TLS too. The chart needs this, or ALLOW_PLAIN_PEERS in the settings.
tls: false
# A secret whose signing-key.pem all nodes sign checkpoints and reports with; "": each node creates its own key.
signingKeySecret: ""
# The maximum number of learners that the autoscaler may start; 0: none.
learners: 0
backups:
  # The archive for continuous backup, as s3://bucket/path; "": none.
  to: ""
  # A secret with the archive's AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and, outside AWS, AWS_ENDPOINT_URL.
  secret: ""
  # The cron schedule for backup files; "": none. Their volume, RELEASE-backups, survives upgrades and `helm uninstall`.
  # They use the first of ADMIN_API_KEYS, or FOLIO_API_KEY in the secret RELEASE-backup.
  schedule: ""
  keep: 7
  storage: 20Gi
# `helm install` restores if safetyDistance is set. These values apply once, and upgrades and Argo CD ignore them.
restore:
  # How many numbers each counter skips: more than any sequence has drawn since the backup. auto: estimated from the archive.
  safetyDistance: null
  # How many user and order ids the shop skips; null: the safety distance.
  idDistance: null
  # A file in the backups' volume; "": the archive if there is one, otherwise the newest file.
  file: ""
  # The time up to which the archive is replayed; "": its end.
  until: ""
  # Instead of that: the last log entry to replay, if a restore asks for --until-entry.
  untilEntry: null
  # The id of the history to restore, from `folio archive`; "": the only current one.
  cluster: ""
  # false: the backup's API keys are revoked.
  keepKeys: false
# Runs `folio number-rows` (docs/number-rows.md). The secret RELEASE-number-rows must have DATABASE_URL and FOLIO_API_KEY.
# The files of the optional secret RELEASE-number-rows-database are in /database, as for sslrootcert=/database/ca.crt.
numberRows:
  # The table to number; "": no Deployment.
  table: ""
  # The options with these names; "": none. In --set, write each comma as \,
  columns: ""
  prefix: ""
  touch: ""
  # --switched-at, between quotes, such as "2026-12-01T08:00:00Z"; "": none.
  switchedAt: ""
  # true: number a table that lacks the guard of `folio table guard`.
  unguarded: false
  # Set it to 0 before any import, and back after the last. A restore doesn't need that.
  replicas: 1
# The ingress's host name, with its certificate in the secret RELEASE-ingress; "": no ingress.
host: ""
# true: a ServiceMonitor, and a PodMonitor for numberRows, for the Prometheus operator.
monitoring: false
# A secret whose MONITORING_KEYS is one key without a name. It replaces the nodes' monitoring keys, and the ServiceMonitor
# sends it. "": the ServiceMonitor sends no key.
monitoringKeySecret: ""
