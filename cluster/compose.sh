#!/bin/sh
# Tasks that need more than one Compose command: docs/operations/containers.md#compose
set -eu
. "$(dirname "$0")/disasters.sh"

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
  recover [NODE] --safety-distance N     continue with one node's data after losing the majority; asks first, unless you add --yes
                                         NODE: such as folio-2. Default: the survivor with the newest log
                                         --id-distance N sets another distance for the shop's user and order ids
  drill [SOURCE]                         restore and start a copy beside production, show its newest document, and remove it
                                         It takes the same sources and options as restore
  certs [HOSTS]                          create or renew certificates in ./certs
                                         HOSTS: extra host names that clients use, comma-separated. Default: the same as before

Compose's own variables apply, such as COMPOSE_ENV_FILES and COMPOSE_PROJECT_NAME.
END
}

compose() { docker compose --profile '*' "$@"; }

# The services that have a container and match the pattern, in order.
services() { compose ps --all --format '{{.Service}}' | grep -E "^($1)$" | sort -u; }

# The services that `docker compose up` would start: those without a profile, and those of COMPOSE_PROFILES.
enabled() { docker compose config --services | grep -E "^($1)$" | sort; }

voters() { { enabled 'folio-[0-9]+' && services 'folio-[0-9]+'; } | sort -u; }

build_if_missing() { [ -n "$(docker image ls --quiet folio:local)" ] || docker compose build; }

is_healthy() { [ "$(compose ps --format '{{.Health}}' "$1")" = healthy ]; }

# Runs a node's health check now, because Docker's last result may be several seconds old.
is_ready() {
  is_healthy "$1" || return 1
  check=$(docker inspect --format '{{index .Config.Healthcheck.Test 3}}' "$(compose ps --quiet "$1")")
  compose exec -T "$1" node -e "$check" </dev/null
}

# Whether a node reaches all voters. The command runs in that node's container, because the other containers may
# already have new keys or certificates.
has_all_voters() {
  members=$(compose exec -T "$1" folio members -o csv </dev/null) || return 1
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

# A node verifies its files before it listens, which can take many minutes, and the others may need it to get ready.
# So this waits while one is starting, and for two minutes more. It fails as soon as a node has crashed.
await_slow_start() {
  [ "$1" != --no-deps ] || shift
  deadline=0
  while true; do
    states=$(docker inspect --format '{{.State.Status}} {{.State.Health.Status}} {{.RestartCount}}' \
      $(compose ps --all --quiet "$@") 2>/dev/null) || return 1
    unready=$(echo "$states" | grep -v '^running healthy ') || return 0
    if echo "$unready" | grep -qvx 'running [a-z]* 0'; then return 1; fi
    if echo "$unready" | grep -q starting; then
      [ "$deadline" -gt 0 ] || echo "A node is still starting. To see its progress, run: docker compose logs"
      deadline=$(($(date +%s) + 120))
    fi
    [ "$(date +%s)" -lt "$deadline" ] || return 1
    sleep 2
  done
}

up_and_wait() { compose up -d --wait --wait-timeout 300 "$@"; }

# start_nodes [--no-deps] SERVICE...
start_nodes() { up_and_wait "$@" || { await_slow_start "$@" && up_and_wait "$@"; }; }

# With FOLIO_KEEP_BACKUPS, Compose doesn't create this volume, for example on a new machine.
create_backups_volume() {
  project=$(compose config | sed -n 's/^name: //p')
  docker volume inspect "${project}_backups" >/dev/null 2>&1 ||
    docker volume create --label "com.docker.compose.project=$project" --label com.docker.compose.volume=backups "${project}_backups" >/dev/null
}

# Before 0.24.0, a node could draw although a restore was never finished. Upgraded, it would pause and still be ready.
# Below level 17, a node that is upgraded alone never gets ready.
require_rolling_upgrade() {
  for voter in $(voters); do
    is_healthy "$voter" || continue
    status=$(compose exec -T "$voter" folio members -o json </dev/null) ||
      fail "the status of $voter could not be read, so nothing was restarted"
    case $status in
      *'"draws_paused": true'*) ;;
      *'"skipping": {'*)
        fail "the cluster is still skipping after a restore, and the upgrade would pause all draws, so nothing was restarted. If the lost numbers are imported, run folio end-skipping: see docs/reference/versions.md#version-0240"
        ;;
    esac
    level=$(echo "$status" | sed -n 's/^  "level": \([0-9]*\).*/\1/p')
    [ "${level:-0}" -ge 17 ] ||
      fail "the cluster is below level 17, so its nodes must restart together, and nothing was restarted: see docs/upgrades.md#below-level-17"
  done
}

upgrade() {
  [ -n "$(services 'folio-[0-9]+')" ] || fail "there is no cluster to upgrade: run docker compose up -d --wait"
  require_rolling_upgrade
  [ -z "$(compose ps --quiet proxy)" ] || run_in proxy 'haproxy -c -f /usr/local/etc/haproxy/haproxy.cfg' </dev/null ||
    fail "the proxy wouldn't start with these settings, so nothing was restarted"
  docker compose build
  healthy='' unhealthy=''
  for voter in $(voters); do
    if is_healthy "$voter"; then healthy="$healthy $voter"; else unhealthy="$unhealthy $voter"; fi
  done
  # Restart unhealthy voters first: that costs no availability, and the upgrade may be what repairs them.
  # A stopped folio-4 or folio-5 stays stopped, because it would rejoin a cluster that has shrunk.
  for voter in $unhealthy; do
    case $voter in folio-[123]) set -- "$@" "$voter" ;; esac
  done
  [ $# -eq 0 ] || start_nodes --no-deps "$@"
  for voter in $healthy; do
    wait_for_voters "$voter"
    start_nodes --no-deps "$voter"
  done
  for service in $(services 'stock|store-.*|backup'); do compose up -d --no-deps "$service"; done
  learners=$(compose ps --quiet learner | wc -l)
  [ "$learners" -eq 0 ] || compose up -d --no-deps --scale "learner=$((learners))" learner
  # These only restart if their TLS settings or their key have changed.
  for service in $(compose ps --format '{{.Service}}' proxy prometheus); do
    up_and_wait --no-deps "$service" || fail "$service didn't start: see docker compose logs $service"
  done
}

# Runs a shell command in a temporary container of a service.
run_in() {
  container=$1 && shift
  compose run --rm -T --no-deps --entrypoint sh "$container" -ec "$@"
}

# Stops everything that has a copy of the data. Monitoring, the proxy and the daily backups keep running.
stop_nodes() {
  nodes=$(voters) others=$(services 'learner|stock|store-.*')
  running=$(compose ps --quiet --status running --status restarting $nodes $others)
  compose stop $nodes $others
}

# Ends the script if the nodes' data couldn't be replaced.
give_up() {
  has_refused "$2" || fail "the data could not be $1, and the nodes are stopped: fix the cause and run this again" "$2"
  [ -z "$running" ] || docker start $running >/dev/null
  fail "nothing was $1, and the nodes that were running have been started again" "$2"
}

# Starts what stop_nodes has stopped, and the services of COMPOSE_PROFILES that have no container, as on a new machine.
# A node that is given as the second argument starts before the others.
start_new_cluster() {
  learners=$(compose ps --all --quiet learner | wc -l)
  without_learners=''
  [ "$learners" -eq 0 ] || without_learners=". Afterwards, start the learners: docker compose up -d --no-deps --scale learner=$((learners)) learner"
  stores=$({ enabled 'stock|store-.*' && services 'stock|store-.*'; } | sort -u)
  missing=$(enabled '.*' | grep -vxE 'folio-[0-9]+|learner|stock|store-.*|restore|drill' | grep -vxF "$(services '.*')" || true)
  for store in $stores; do run_in "$store" "$SET_ASIDE" sh /data </dev/null; done
  # Learners keep the old cluster's data in their containers.
  compose rm --force --volumes $nodes $others
  for group in ${2:-} "$nodes"; do
    start_nodes $group || fail "the data is $1, but the nodes aren't ready: see docker compose logs$without_learners"
  done
  [ -z "$stores$missing" ] || compose up -d --no-deps $stores $missing
  [ "$learners" -eq 0 ] || compose up -d --no-deps --scale "learner=$((learners))" learner
  echo "The cluster is $1. To finish, see docs/operations/containers.md#finish-a-restore-under-compose"
}

# Prints the default source of a restore: the archive, unless it has no history of the cluster that made the backup
# files. That means a new cluster has started since, and the files are used. The archive still lists a replaced
# cluster whose folder was deleted. --cluster and --until only work with an archive, so they always choose it.
default_source() {
  run_in "$tool" '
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

# Sets $source to a place in the containers, or $local_file to a file on this machine.
find_source() {
  build_if_missing
  create_backups_volume
  for path in "$source" "$caller/$source"; do
    if [ -f "$path" ]; then local_file=$path; fi
  done
  case $source in
    '') source=$(default_source "$@") ;;
    /* | s3://*) ;;
    *) source=/backups/$source ;;
  esac
}

# Runs `folio restore` on $source. A file on this machine arrives on stdin.
folio_restore() {
  set -- -o table "$@"
  if [ -n "$local_file" ]; then
    run_in restore 'cat >/tmp/folio.backup; exec env FOLIO_SCRIPT=true folio restore /tmp/folio.backup "$@"' sh "$@" <"$local_file"
  else
    compose run --rm -T -e FOLIO_SCRIPT=true restore restore "$source" "$@" </dev/null
  fi
}

restore() {
  tool=restore source='' local_file='' answer='' is_dry_run=''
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
  [ -n "$is_dry_run" ] || require_distance "has drawn since the backup, or auto" "$@"
  find_source "$@"
  # Preview without --data-dir. After an earlier restore, the backup would be compared with that folder, which the
  # running node has locked.
  preview=$(folio_restore "$@" --dry-run)
  case "$is_dry_run $* " in
    yes*) with_distance "$preview"; exit ;;
    # The nodes are still drawing, so the automatic safety distance will change before the restore. Hide it.
    *' --safety-distance'[\ =]'auto '*)
      without_distance "$preview"
      echo "The safety distance is calculated once the nodes have stopped. To choose a number instead, see --dry-run."
      ;;
    *) with_distance "$preview" ;;
  esac
  ask "This stops all nodes and replaces their data with this backup."
  [ "$answer" = yes ] || fail "nothing was changed" 2
  stop_nodes
  folio_restore --data-dir /data --node-id 1 --address folio-1:7070 --no-next-steps "$@" \
    --replace /nodes/2 /nodes/3 /nodes/4 /nodes/5 || give_up restored $?
  start_new_cluster restored
}

# Where the `restore` service has a node's volume.
folder_of() { if [ "$1" = 1 ]; then echo /data; else echo "/nodes/$1"; fi; }

survey() { run_in restore "$SURVEY" sh $(for id; do echo "$id" && folder_of "$id"; done) </dev/null; }

choose_survivor() {
  survivor=$(newest_log "$surveys")
  summarize folio "$surveys"
  # Damaged data is left out, but a volume that just couldn't be read may have the newest log.
  examined=$(echo "$surveys" | sed -nE 's/^([0-9]) @(log|failed other proven=true).*/\1/p' | tr -d '\n')
  unread=$(echo "$surveys" | sed -n "/^[0$examined] /d; s/^\([0-9]\) .*/\1/p" | head -n 1)
  if [ -z "$unread" ] && [ -n "$survivor" ] && [ "$(clusters_in "$surveys" | wc -l)" -eq 1 ]; then return; fi
  if echo "$surveys" | grep -q '^[0-9] @failed archive'; then
    echo "The archive can't be read. Fix that, or set BACKUP_TO= in .env to recover without it." >&2
  elif [ -n "$unread" ]; then
    echo "The data of folio-$unread could not be read, and may be the newest. Fix the cause above, and run this again." >&2
    without_volume "docker compose rm --stop folio-$unread && docker volume rm PROJECT_folio-$unread" >&2
  elif [ -z "$survivor" ]; then
    echo "There is no usable data to continue with. To restore a backup, run: cluster/compose.sh restore --safety-distance auto" >&2
  else
    echo "The nodes' data is from different clusters. Name the node to continue with, such as folio-2. After an interrupted recovery, that is the node with one member." >&2
  fi
  give_up recovered 2
}

recover() {
  candidates='1 2 3 4 5' answer=''
  case ${1:--} in
    folio-[1-5]) candidates=${1#folio-} && shift ;;
    -*) ;;
    *) fail "NODE is $1; expected folio-1 to folio-5" 2 ;;
  esac
  for option; do
    shift
    case $option in
      --yes) answer=yes ;;
      -h | --help) usage && exit ;;
      --safety-distance | --safety-distance=* | --id-distance | --id-distance=* | [!-]*) set -- "$@" "$option" ;;
      *) fail "recover has no option $option" 2 ;;
    esac
  done
  require_distance "may have drawn since the survivor's newest entry" "$@"
  build_if_missing
  create_backups_volume
  for voter in $(voters); do
    ! is_ready "$voter" || fail "$voter is ready, so the majority isn't lost. To recover anyway, stop the nodes first" 2
  done
  # A running node has locked its data.
  stop_nodes
  trap 'give_up recovered 2' INT HUP TERM PIPE
  surveys=$(survey $candidates) || give_up recovered 2
  choose_survivor
  confirm_survivor folio || give_up recovered 2
  trap - INT HUP TERM PIPE
  without_repeats compose run --rm -T restore recover --new-cluster --data-dir "$(folder_of "$survivor")" --node-id "$survivor" \
    "$@" --yes --no-next-steps -o table </dev/null || give_up recovered $?
  rest=$(for id in 1 2 3 4 5; do [ "$id" = "$survivor" ] || folder_of "$id"; done)
  run_in restore "$SET_ASIDE" sh $rest </dev/null || give_up recovered 1
  case $survivor in
    # Start the survivor first. Nodes 1 to 3 are now empty, and would create a new cluster if they didn't find it.
    4 | 5) start_new_cluster recovered "folio-$survivor" ;;
    *) start_new_cluster recovered ;;
  esac
}

drill() {
  tool=drill source='' local_file=''
  case ${1:--} in -*) ;; *) source=$1 && shift ;; esac
  case " $* " in *' -h '* | *' --help '*) usage && exit ;; esac
  find_source "$@"
  [ -z "$local_file" ] || source=-
  run_in drill "$(cat cluster/drill.sh)" sh "$source" "$@" <"${local_file:-/dev/null}"
}

# Runs as root, so that only root can read ca.key. The nodes' keys are then given to the image's user.
certs() {
  build_if_missing
  docker run --rm --user 0 --network none -v "$PWD/certs:/certs" --entrypoint sh folio:local -ec '
    folio certs /certs --joiners ${1:+--hosts "$1"} --peers 1=folio-1:7070,2=folio-2:7070,3=folio-3:7070,4=folio-4:7070,5=folio-5:7070
    chown -R 1000 /certs/node-*' sh "${1:-}"
}

caller=$PWD
cd "$(dirname "$0")/.."
case ${1:-}:$# in
  upgrade:1) upgrade ;;
  restore:*) shift && restore "$@" ;;
  recover:*) shift && recover "$@" ;;
  drill:*) shift && drill "$@" ;;
  certs:[12]) certs "${2:-}" ;;
  --help:1) usage ;;
  *) usage >&2 && exit 2 ;;
esac
