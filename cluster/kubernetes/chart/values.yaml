# The image, where your machines find it.
image: folio:local
# Ids of the nodes that vote, from 1 on: three or five.
voters: [1, 2, 3]
# Of each node.
storage: 10Gi
memory: 2Gi
# Variables of docs/configuration.md. Keys belong into the secret that has the release's name; API_KEYS must be there.
# USERS_PORT, ORDERS_PORT, AUDIT_LOGS_PORT and INVENTORY_PORT also become ports of the service.
settings:
  LOG_LEVEL: info
  # Services route callers to a stopping pod for a moment longer.
  SHUTDOWN_DRAIN_MS: 5000
# true: nodes speak TLS with each other, with certificates in the secrets RELEASE-node-1, -2, -3 and -auto.
# With TLS_DIR: /tls among the settings they show them to callers, too.
tls: false
# At most so many nodes that do not vote, as the load asks for; 0: none.
learners: 0
# A backup at these times, by cron's rules; "": none. Needs an administrator's key as FOLIO_API_KEY in the secret RELEASE-backup.
backups:
  schedule: ""
  keep: 7
  storage: 20Gi
# The ingress host name, with its certificate in the secret RELEASE-ingress; "": no ingress.
host: ""
# true: for the Prometheus operator.
monitoring: false
