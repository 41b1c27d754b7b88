#!/bin/sh
# Tasks that need more than one Compose command: docs/operations/containers.md#compose
set -eu

usage() {
  cat <<'END'
Usage: cluster/compose.sh COMMAND

  upgrade                                build the image, then restart the nodes that changed, one at a time
  restore [SOURCE] --safety-distance N   replace the cluster with a backup; asks first, unless you add --yes
  restore [SOURCE] --dry-run             only verify and describe the backup
                                         SOURCE: a file on this machine or in the backup volume, /archive, or s3://...
                                         Default: the archive if there is one, otherwise the newest file in that volume
                                         --cluster ID chooses one of the archive's histories
                                         Other options, such as --until and --keep-keys, go to `folio restore`
  certs [HOSTS]                          create or renew certificates in ./certs
                                         HOSTS: extra host names that clients use, comma-separated

Compose's own variables apply, such as COMPOSE_ENV_FILES and COMPOSE_PROJECT_NAME.
END
}

fail() {
  echo "compose.sh: $1" >&2
  exit "${2:-1}"
}

compose() { docker compose --profile '*' "$@"; }

# The services that have a container and match the pattern, in order.
services() { compose ps --all --format '{{.Service}}' | grep -E "^($1)$" | sort -u; }

voters() { { printf 'folio-%s\n' 1 2 3 && services 'folio-[0-9]+'; } | sort -u; }

is_healthy() { [ "$(compose ps --format '{{.Health}}' "$1")" = healthy ]; }

# Asks a node with its own settings, because the others may already have new keys or certificates.
# Images of earlier versions have no `folio` command.
has_all_voters() {
  members=$(compose exec -T "$1" sh -c '! command -v folio >/dev/null || folio members -o csv' </dev/null) || return 1
  ! echo "$members" | grep -q ',voter,false,'
}

wait_for_voters() {
  deadline=$(($(date +%s) + 120))
  until has_all_voters "$1"; do
    [ "$(date +%s)" -lt "$deadline" ] || fail "a voter is missing, so $1 was not restarted: start it, or run \`folio members resize\`"
    echo "Waiting until $1 reaches all voters"
    sleep 2
  done
}

# With FOLIO_KEEP_BACKUPS, Compose doesn't create this volume, for example on a new machine.
create_backups_volume() {
  project=$(compose config | sed -n 's/^name: //p')
  docker volume inspect "${project}_backups" >/dev/null 2>&1 ||
    docker volume create --label "com.docker.compose.project=$project" --label com.docker.compose.volume=backups "${project}_backups" >/dev/null
}

upgrade() {
  [ -n "$(services 'folio-[0-9]+')" ] || fail "there is no cluster to upgrade: run docker compose up -d --wait"
  docker compose build
  healthy='' unhealthy=''
  for voter in $(voters); do
    if is_healthy "$voter"; then healthy="$healthy $voter"; else unhealthy="$unhealthy $voter"; fi
  done
  # These go first: restarting them costs nothing, and the change may be what repairs them.
  # A stopped folio-4 or folio-5 stays stopped, because it would rejoin a cluster that has shrunk.
  for voter in $unhealthy; do
    case $voter in folio-[123]) set -- "$@" "$voter" ;; esac
  done
  [ $# -eq 0 ] || compose up -d --no-deps --wait --wait-timeout 300 "$@"
  for voter in $healthy; do
    wait_for_voters "$voter"
    compose up -d --no-deps --wait --wait-timeout 300 "$voter"
  done
  for service in $(services 'stock|store-.*|backup'); do compose up -d --no-deps "$service"; done
  learners=$(compose ps --quiet learner | wc -l)
  [ "$learners" -eq 0 ] || compose up -d --no-deps --scale "learner=$((learners))" learner
}

# Runs a shell command in the `restore` service.
in_restore() { compose run --rm -T --entrypoint sh restore -ec "$@"; }

# Prefers the archive, unless it doesn't know the backups' cluster: then a new cluster has started since they were made.
# The archive still knows a replaced cluster whose folder was deleted. Options that only fit an archive always choose it.
default_source() {
  in_restore '
    archive=${FOLIO_BACKUP_TO:-$BACKUP_TO}
    [ -n "$archive" ] || exec echo /backups
    case "$archive $1" in s3://* | *" --cluster"* | *" --until"*) exec echo "$archive" ;; esac
    [ -n "$(ls "$archive")" ] || exec echo /backups
    cluster=$(folio restore /backups --dry-run -o json 2>/dev/null | grep -oE "[0-9a-f]{32}" | head -n 1)
    histories=$(folio archive "$archive" -o json)
    case $histories in *"$cluster"*) exec echo "$archive" ;; esac
    echo "The archive and the backups are from different clusters. To restore the archive instead, pass $archive." >&2
    echo /backups' sh "$*" </dev/null
}

# Runs `folio restore` on $source. A file on this machine arrives on stdin.
folio_restore() {
  set -- -o table "$@"
  if [ -n "$local_file" ]; then
    in_restore 'cat >/tmp/folio.backup; exec folio restore /tmp/folio.backup "$@"' sh "$@" <"$local_file"
  else
    compose run --rm -T restore restore "$source" "$@" </dev/null
  fi
}

restore() {
  source='' local_file='' answer='' is_dry_run=''
  case ${1:--} in -*) ;; *) source=$1 && shift ;; esac
  for option; do
    shift
    case $option in
      --yes) answer=yes ;;
      --dry-run) is_dry_run=yes ;;
      -h | --help) usage && exit ;;
      -V | --version | --) fail "restore has no option $option" 2 ;;
      *) set -- "$@" "$option" ;;
    esac
  done
  case " $* " in
    *' --safety-distance'[\ =]*) ;;
    *) [ -n "$is_dry_run" ] || fail "add --safety-distance N: more than any sequence has drawn since the backup, or auto" 2 ;;
  esac
  [ -n "$(docker image ls --quiet folio:local)" ] || docker compose build
  create_backups_volume
  for path in "$source" "$caller/$source"; do
    if [ -f "$path" ]; then local_file=$path; fi
  done
  case $source in
    '') source=$(default_source "$@") ;;
    /* | s3://*) ;;
    *) source=/backups/$source ;;
  esac
  # Without --data-dir: after an earlier restore it would be compared with that folder, which a running node has locked.
  preview=$(folio_restore "$@" --dry-run)
  case "$is_dry_run $* " in
    yes*) exec printf '%s\n' "$preview" ;;
    # The nodes still draw, so the figures of this preview would differ from the one that is applied.
    *' --safety-distance'[\ =]'auto '*)
      printf '%s\n' "$preview" | grep -v -e distance
      echo "The safety distance is calculated once the nodes have stopped. To choose a number instead, see --dry-run."
      ;;
    *) printf '%s\n' "$preview" ;;
  esac
  if [ -z "$answer" ]; then
    printf 'This stops all nodes and replaces their data with this backup. Type "yes": ' >&2
    read -r answer || true
  fi
  [ "$answer" = yes ] || fail "nothing was changed" 2
  nodes=$(voters) others=$(services 'learner|stock|store-.*')
  running=$(compose ps --quiet --status running $nodes $others)
  compose stop $nodes $others
  status=0
  folio_restore --data-dir /data --node-id 1 --address folio-1:7070 --no-next-steps "$@" \
    --replace /nodes/2 /nodes/3 /nodes/4 /nodes/5 || status=$?
  case $status in
    0) ;;
    # With these codes, `folio restore` has refused before it changed anything.
    2 | 4)
      [ -z "$running" ] || docker start $running >/dev/null
      fail "nothing was restored, and the nodes that were running have been started again" "$status"
      ;;
    *) fail "the restore failed, and the nodes are stopped: fix the cause and run it again" "$status" ;;
  esac
  # Learners keep the old cluster's data in their containers.
  compose rm --force --volumes $nodes $others
  compose up -d --wait --wait-timeout 300 $nodes || fail "the data is restored, but the nodes aren't ready: see docker compose logs folio-1"
  echo "The cluster is restored."
}

# As root, so that only root can read ca.key, and only the image's user the nodes' keys.
certs() {
  docker run --rm --user 0 --network none -v "$PWD/certs:/certs" --entrypoint sh folio:local -ec '
    folio certs /certs --joiners --hosts "$1" --peers 1=folio-1:7070,2=folio-2:7070,3=folio-3:7070,4=folio-4:7070,5=folio-5:7070
    chown -R 1000 /certs/node-*' sh "${1:-}"
}

caller=$PWD
cd "$(dirname "$0")/.."
case ${1:-}:$# in
  upgrade:1) upgrade ;;
  restore:*) shift && restore "$@" ;;
  certs:[12]) certs "${2:-}" ;;
  --help:1) usage ;;
  *) usage >&2 && exit 2 ;;
esac
