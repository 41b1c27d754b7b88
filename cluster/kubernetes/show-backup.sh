#!/bin/sh
# Verifies and describes what `helm install` would restore with the same options. It changes nothing.
set -eu
case ${1:--} in -*) echo 'Usage: show-backup.sh RELEASE [HELM_OPTION...]' >&2 && exit 2 ;; esac
release=$1
shift
manifest=$(helm template "$release" "$(dirname "$0")/chart" "$@" --set restore.preview=true --dry-run=server --show-only templates/restore.yaml)
job=$(printf '%s\n' "$manifest" | kubectl create -f - -o 'jsonpath=--namespace {.metadata.namespace} job/{.metadata.name}')
trap 'kubectl delete $job >/dev/null' EXIT
trap 'exit 1' INT TERM
echo "Reading the backup. If this takes long, see: kubectl describe $job" >&2
until outcome=$(kubectl get $job -o 'jsonpath={.status.succeeded}/{.status.failed}') || exit 1; [ "$outcome" != / ]; do sleep 1; done
kubectl logs $job
namespace=${job% *}
volumes=$(kubectl get pvc $namespace --selector "app.kubernetes.io/name=$release" -o 'jsonpath={.items[*].metadata.name}')
[ -z "$volumes" ] || cat >&2 <<END

Warning: the restore's next steps delete $volumes for good, with any numbers that the backup lacks.
If a node has survived, first see what it has: $(dirname "$0")/recover.sh $release $namespace --safety-distance COUNT
END
[ "$outcome" = 1/ ]
