#!/bin/sh
# Continues with one node's data after the majority is lost. README.md has the steps, and the cases in which it refuses.
set -eu
. "$(dirname "$0")/../disasters.sh"

usage() {
  cat <<'END'
Usage: cluster/kubernetes/recover.sh RELEASE [POD] --safety-distance N [OPTION...]

Stops the nodes, shows what may be lost, and asks. Then it continues with one node's data, and moves the other data aside.

  RELEASE               the name of the Helm release and its StatefulSet, such as folio
  POD                   such as folio-2. Default: the survivor with the newest log
  --safety-distance N   how many numbers each counter skips: more than any sequence may have lost
  --id-distance N       how many user and order ids the shop skips. Default: the safety distance
  -n, --namespace NAME  default: that of kubectl's current context
  --timeout SECONDS     how long to wait for pods to stop or start. Default: 300
                        A node that is still verifying its files gets as long as it needs
  --yes                 don't ask
END
}

require_count() {
  case $2 in '' | *[!0-9]* | 0?*) fail "$1 is \"$2\"; expected a whole number" 2 ;; esac
}

parse_options() {
  release='' named='' distance='' id_distance='' namespace='' timeout=300 answer=''
  case " $* " in *' -h '* | *' --help '*) usage && exit ;; esac
  require_distance "may have drawn since the survivor's newest entry" "$@"
  while [ $# -gt 0 ]; do
    option=$1 && shift
    case $option in
      --safety-distance=* | --id-distance=* | --namespace=* | --timeout=*) value=${option#*=} option=${option%%=*} ;;
      --safety-distance | --id-distance | --namespace | -n | --timeout)
        [ $# -gt 0 ] || fail "$option needs a value" 2
        value=$1 && shift
        ;;
    esac
    case $option in
      --safety-distance) distance=$value ;;
      --id-distance) require_count --id-distance "$value" && id_distance=$value ;;
      --namespace | -n) namespace=$value ;;
      --timeout) timeout=$value ;;
      --yes) answer=yes ;;
      -*) fail "there is no option $option" 2 ;;
      "$release"-[1-7]) named=${option##*-} ;;
      *)
        [ -z "$release" ] || fail "POD is $option; expected $release-1 to $release-7" 2
        release=$option
        ;;
    esac
  done
  [ -n "$release" ] || fail "RELEASE is missing; expected a name such as folio" 2
  require_count --safety-distance "$distance"
  require_count --timeout "$timeout"
}

kube() { kubectl ${context:+--context "$context"} ${namespace:+--namespace "$namespace"} "$@"; }

# get JSONPATH ARGUMENT...
get() {
  jsonpath=$1 && shift
  kube get "$@" -o "jsonpath=$jsonpath" </dev/null
}

# Prints a line for each item of a list.
list() {
  line=$1 && shift
  get "{range .items[*]}$line{'\\n'}{end}" "$@"
}

# A node with a nearly full disk isn't ready, but its cluster still issues numbers.
SERVES='
  ready="require(process.env.TLS_DIR || process.env.FOLIO_TLS_DIR ? \"https\" : \"http\")
    .get({ host: \"127.0.0.1\", port: 8080, path: \"/ready\", rejectUnauthorized: false }, (r) => process.exit(+(r.statusCode !== 200)))"
  if timeout 30 node -e "$ready" || timeout 30 folio members -o json | grep -q "^  \"healthy\": true"; then echo True; else echo False; fi'

# Asks each node directly, because Kubernetes' readiness may be several seconds old. That status is only the fallback
# for a node that can't be asked.
refuse_if_serving() {
  states=$(list '{.metadata.name}={.status.conditions[?(@.type=="Ready")].status}' pods --selector "$voter_pods")
  for state in $states; do
    serves=$(kube exec "${state%=*}" -c folio -- sh -c "$SERVES" </dev/null 2>/dev/null) || serves=${state#*=}
    [ "$serves" != True ] || fail "${state%=*} is serving, so the majority isn't lost. Nothing was changed" 2
  done
}

refuse_if_stopping_deletes() {
  policy=$(get '{.spec.persistentVolumeClaimRetentionPolicy.whenScaled}' "$voters")
  [ "$policy" != Delete ] || fail "stopping the pods would delete their volumes: set persistentVolumeClaimRetentionPolicy.whenScaled of $voters to Retain" 2
  claims=$(list '{.metadata.name} {.metadata.deletionTimestamp}' pvc)
  for id in $(echo "$claims" | sed -n "s/^data-$release-\([1-7]\) ..*/\1/p"); do
    fail "data-$release-$id is being deleted, and stopping its pod would complete that. If you need its data, first save it with \`folio backup\` in that pod, and copy the file out. Then run: $kubectl delete pod $release-$id" 2
  done
}

# Scales a workload, and then deletes this script's entry in managedFields. Otherwise Helm 4 would refuse to change
# `replicas`, because another program owns the field.
scale() {
  kube patch "$1" --field-manager folio-recover --type merge --patch "{\"spec\":{\"replicas\":$2}}" >/dev/null || return
  for _ in 1 2 3 4 5; do
    managers=$(get "{range .metadata.managedFields[*]}{.manager}{'\\n'}{end}" "$1" --show-managed-fields) || return
    place=$(echo "$managers" | sed -n '/^folio-recover$/=')
    [ -n "$place" ] || return 0
    entry=/metadata/managedFields/$((place - 1))
    # The patch's "test" operation fails if a controller has reordered the entries meanwhile. The loop then retries.
    kube patch "$1" --type json >/dev/null 2>&1 --patch \
      "[{\"op\":\"test\",\"path\":\"$entry/manager\",\"value\":\"folio-recover\"},{\"op\":\"remove\",\"path\":\"$entry\"}]" && return
  done
  echo "The next \`helm upgrade\` may need --force-conflicts." >&2
}

# Sets $running, and $replicas to how many voters to start. After an interrupted run, only the annotation knows that.
count_voters() {
  running=$(get '{.spec.replicas}' "$voters")
  replicas=$running
  [ "$replicas" -gt 0 ] || replicas=$(get '{.metadata.annotations.folio-replicas}' "$voters")
  if [ -z "$replicas" ]; then
    peers=$(get '{.data.PEERS}' "configmap/$release")
    replicas=$(echo "$peers" | tr , '\n' | grep -c =)
  fi
  kube annotate --overwrite "$voters" "folio-replicas=$replicas" >/dev/null
}

# With this taint, Kubernetes removes a machine's pods and detaches their volumes at once.
OUT_OF_SERVICE='make sure that it is switched off, and run `kubectl taint node MACHINE node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`'

# Kubernetes only removes a pod once its machine has confirmed that it stopped. One that is cut off may still issue numbers.
await_stop() {
  deadline=$(($(date +%s) + timeout))
  while true; do
    left=$(list '  {.metadata.name} on the machine {.spec.nodeName}' pods --selector "$@")
    [ -n "$left" ] || return 0
    [ "$(date +%s)" -lt "$deadline" ] || fail "these pods haven't confirmed that they stopped:
$left
Don't force-delete them: they may still issue numbers. If a machine is lost, $OUT_OF_SERVICE. Then run this again" 2
    sleep 1
  done
}

# One pod for each volume, since they may be on different machines. It has a node's image and settings, but starts no node.
open_volumes() {
  # A pending claim has no volume yet.
  claims=$(list '{.metadata.name} {.status.phase}' pvc)
  ids=$(echo "$claims" | sed -n "/ Pending\$/d; s/^data-$release-\([1-7]\) .*/\1/p")
  spec=$(get '{.spec.template.spec}' "$voters")
  for id in $ids; do
    labels="{\"app.kubernetes.io/name\":\"$recovery\",\"apps.kubernetes.io/pod-index\":\"$id\"}"
    printf '{"apiVersion":"v1","kind":"Pod","metadata":{"name":"%s","labels":%s},"spec":%s}' "$recovery-$id" "$labels" "$spec" |
      kube patch --local -f - -o json --patch "
        spec:
          terminationGracePeriodSeconds: 1
          initContainers: null
          containers:
            - name: folio
              command: [sleep, infinity]
              args: null
              startupProbe: null
              livenessProbe: null
              readinessProbe: null
              resources: { requests: { cpu: 10m, memory: 64Mi } }
            - { name: certificate, \$patch: delete }
          volumes:
            # The archive is replayed here.
            - { name: tmp, emptyDir: { sizeLimit: null } }
            - { name: data, persistentVolumeClaim: { claimName: data-$release-$id } }" |
      kube create -f - >/dev/null
  done
  for id in $ids; do
    kube wait --for condition=Ready "pod/$recovery-$id" --timeout "${timeout}s" >/dev/null && continue
    kube events --for "pod/$recovery-$id" >&2 || true
    fail "no pod could start on data-$release-$id, which may have the newest log.
Kubernetes takes six minutes or more to detach a volume from a lost machine, so wait, and run this again. If the machine is still listed, $OUT_OF_SERVICE, which ends the wait.
Only if the volume is lost for good, run \`$kubectl delete pvc/data-$release-$id pod/$release-$id\`" 2
  done
}

close_volumes() { kube delete pods --selector "app.kubernetes.io/name=$recovery" --timeout "${timeout}s" >/dev/null; }

# on_volume ID COMMAND...
on_volume() {
  pod=$recovery-$1 && shift
  kube exec "$pod" -c folio -- "$@" </dev/null
}

# Sets $surveys. Damaged data is left out, but a volume that just couldn't be read may have the newest log.
survey() {
  surveys=''
  for id in $ids; do
    found=$(on_volume "$id" sh -c "$SURVEY" sh "$id" /data)
    said=$(without_data "$found")
    case $found in
      *"$id @failed archive"*) fail "the archive can't be read. Fix that, or upgrade with --no-hooks --set backups.to= to recover without it. Node $said" 2 ;;
      *"$id @failed in-use"*) fail "a process still uses data-$release-$id, perhaps from a pod that was force-deleted. Stop it, and run this again" 2 ;;
      '' | *"$id @log "* | *"$id @failed other proven=true"*) ;;
      # An operator who names another pod has decided to go on without this volume.
      *) [ "${named:-$id}" != "$id" ] || refuse_unread "$id" "$said" ;;
    esac
    surveys=$(printf '%s\n%s' "$surveys" "$found")
  done
}

# refuse_unread ID ERROR
refuse_unread() {
  fail "data-$release-$1 could not be read, and may have the newest log. Node $2
Fix the cause, and run this again.
$(without_volume "$kubectl delete pvc/data-$release-$1 pod/$release-$1")" 2
}

# Volumes above $replicas are left from a scale-down. They may be months old, or from an earlier cluster with higher terms.
choose_survivor() {
  summarize "$release" "$surveys"
  current=$(surveys_of "${named:-1-$replicas}")
  cluster=$(clusters_in "$current")
  [ -n "$cluster" ] || fail "there is no usable data to continue with${named:+ on $release-$named}. To restore a backup, see docs/operations/containers.md#backups" 2
  [ "$(echo "$cluster" | wc -l)" -eq 1 ] ||
    fail "the nodes' data is from different clusters. Name the pod to continue with, such as $release-2. After an interrupted recovery, that is the node with one member" 2
  members=$(echo "$surveys" | sed -n "s/^\([0-9]\) @log cluster=$cluster .*/\1/p" | tr -d '\n')
  survivor=${named:-$(newest_log "$(surveys_of "$members")")}
  [ "$survivor" -le "$replicas" ] ||
    fail "the data to continue with is that of $release-$survivor, but $voters has only $replicas pods. Upgrade with --no-hooks and more replicas, or name another pod" 2
  # Without Helm, PEERS only lists nodes 1 to 3. If all three started on new volumes, they would create a new cluster.
  # SET_ASIDE prevents that by leaving a folder on their volumes, so at least one volume must exist.
  echo "$ids" | grep -q '[123]' || fail "$release-1 to $release-3 have no volumes yet. Run this again once one of them has started" 2
}

confirm() {
  names=$(list '{.metadata.name}' pods --selector "$learner_pods" --field-selector status.phase=Running)
  learner=$(echo "$names" | head -n 1)
  confirm_survivor "$release" "${learner:+this deletes the data of all learners, which may be newer. To save it, first run:
  $kubectl exec $learner -- folio backup /data/learner.backup
  $kubectl cp $learner:/data/learner.backup learner.backup}" || exit 2
}

# Learners lose their data when they stop, and it may be the last copy. So they only stop once the recovery is confirmed.
stop_learners() {
  learners=$(kube get "deployment/$release-learner" --ignore-not-found -o name)
  [ -n "$learners" ] || return 0
  learners_running=$(get '{.spec.replicas}' "$learners")
  scale "$learners" 0
  # Evicted pods of a Deployment stay listed.
  await_stop "$learner_pods" --field-selector status.phase!=Failed,status.phase!=Succeeded
}

replace_data() {
  stage=changing
  without_repeats on_volume "$survivor" folio recover --new-cluster --data-dir /data --node-id "$survivor" \
    --safety-distance "$distance" ${id_distance:+--id-distance "$id_distance"} --yes --no-next-steps -o table || {
    code=$?
    if has_refused "$code"; then stage=stopped; fi
    exit "$code"
  }
  for id in $ids; do
    [ "$id" = "$survivor" ] || on_volume "$id" sh -ec "$SET_ASIDE" sh /data
  done
}

await_ready() { kube rollout status "$voters" --timeout "${timeout}s"; }

# Whether a voter is running, and has neither passed its startup probe nor crashed.
is_starting() {
  node='.status.containerStatuses[?(@.name=="folio")]'
  list "{.status.phase} {$node.started} {$node.restartCount}" pods --selector "$voter_pods" | grep -x 'Running false 0' >/dev/null
}

# A node verifies its files before it listens, which can take many minutes. Fails if no node is doing that.
await_slow_start() {
  is_starting || return 1
  echo "A node is still starting. To see its progress, run: $kubectl logs $release-$survivor"
  while is_starting; do sleep 5; done
}

start_new_cluster() {
  close_volumes
  scale "$voters" "$replicas"
  # Start at least one learner, because the autoscaler doesn't scale up a Deployment with zero replicas.
  [ -z "$learners" ] || scale "$learners" $((learners_running > 0 ? learners_running : 1))
  stage=started
  kube annotate "$voters" folio-replicas- >/dev/null
  await_ready || { await_slow_start && await_ready; } ||
    fail "the data is recovered, but the nodes aren't ready: see $kubectl logs $release-$survivor"
  echo "The cluster is recovered. To finish, see docs/operations/containers.md#finish-a-restore-under-kubernetes"
}

# Once data has changed, the nodes stay stopped: the old cluster must never run beside the new one.
clean_up() {
  set +e
  trap '' HUP PIPE
  case $stage in
    stopped)
      close_volumes
      [ "$learners_running" -eq 0 ] || scale "$learners" "$learners_running"
      [ "$running" -eq 0 ] || { scale "$voters" "$running" && kube annotate "$voters" folio-replicas- >/dev/null; } &&
        echo "Nothing was recovered, and the nodes that were running are starting again." >&2
      ;;
    changing)
      close_volumes
      echo "The recovery is incomplete, and the nodes are stopped. Fix the cause, and run: $0 $release $release-$survivor --namespace $namespace --safety-distance $distance${id_distance:+ --id-distance $id_distance}" >&2
      ;;
  esac
  kube delete "configmap/$recovery" >/dev/null
}

parse_options "$@"
# Another terminal may switch the context or its namespace while this one waits.
context=$(kubectl config current-context 2>/dev/null) || context=''
voters=statefulset/$release recovery=$release-recovery
namespace=$(get '{.metadata.namespace}' "$voters") || fail "$voters can't be read: check RELEASE and --namespace" 2
kubectl="kubectl --namespace $namespace"
voter_pods=app.kubernetes.io/name=$release,app.kubernetes.io/component=voter
learner_pods=${voter_pods%voter}learner
refuse_if_stopping_deletes
refuse_if_serving

kube create configmap "$recovery" >/dev/null ||
  fail "another recovery may be running. If none is, run \`$kubectl delete configmap $recovery\`, and run this again" 4
stage=locked learners_running=0
trap clean_up EXIT
trap 'exit 2' INT HUP TERM PIPE
count_voters
echo "Stopping $voters in the namespace $namespace${context:+ of $context}, to read its volumes."
stage=stopped
scale "$voters" 0
close_volumes
await_stop "$voter_pods"
open_volumes
survey
choose_survivor
confirm
stop_learners
# A tool such as Argo CD may have started the voters again.
await_stop "$voter_pods"
replace_data
start_new_cluster
