#!/bin/sh
# The tasks that take Compose more than one command: docs/operations/containers.md#compose
set -eu

usage() {
  cat <<'END'
Usage: cluster/compose.sh COMMAND

  upgrade                              build the image, then restart the nodes that changed, one at a time
  restore [FILE] --safety-distance N   replace the cluster with a backup; asks first, unless you add --yes
                                       FILE: on this machine or in the backups' volume; default: the newest there
                                       Other options, such as --keep-keys, go to `folio restore`
  certs [HOSTS]                        create or renew certificates in ./certs
                                       HOSTS: more names that clients use, comma-separated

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

# Runs a shell command in the `restore` service, with $backup set. A file on this machine arrives on stdin.
with_backup() {
  script=$1
  shift
  if [ -f "$file" ]; then
    compose run --rm -T --entrypoint sh restore -ec "backup=/tmp/folio.backup; cat >\$backup; $script" sh "$@" <"$file"
  else
    compose run --rm -T -e "backup=/backups/${file#/backups/}" --entrypoint sh restore -ec "$script" sh "$@" </dev/null
  fi
}

restore() {
  file='' answer=''
  case ${1:--} in -*) ;; *) file=$1 && shift ;; esac
  if [ -f "$caller/$file" ]; then file=$caller/$file; fi
  for option; do
    shift
    if [ "$option" = --yes ]; then answer=yes; else set -- "$@" "$option"; fi
  done
  case " $* " in *' --safety-distance'[\ =]*) ;; *) fail "add --safety-distance N: more than any sequence has drawn since the backup" 2 ;; esac
  command='folio restore "$backup" --data-dir /data --node-id 1 --address folio-1:7070 -o table "$@"'
  with_backup "$command --dry-run" "$@"
  if [ -z "$answer" ]; then
    printf 'This stops all nodes and replaces their data with this backup. Type "yes": ' >&2
    read -r answer || true
  fi
  [ "$answer" = yes ] || fail "nothing was changed" 2
  nodes=$(voters)
  compose rm --stop --force --volumes $nodes $(services 'learner|stock|store-.*')
  # A node that kept its data would still belong to the old cluster.
  with_backup 'aside=before-restore-$(date -u +%Y%m%dT%H%M%SZ)
    for volume in /data /nodes/*; do
      names=$(ls "$volume" | grep -v -e ^before-restore- -e ^lost+found) || continue
      (cd "$volume" && mkdir "$aside" && mv $names "$aside")
    done
    '"$command"' >/tmp/report
    sed "/^Start the node/,\$d" /tmp/report' "$@"
  compose up -d --wait --wait-timeout 300 $nodes
  echo "The cluster is restored. Each node's volume keeps its old data in before-restore-*, until you delete it."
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
