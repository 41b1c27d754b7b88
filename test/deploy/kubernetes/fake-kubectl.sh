#!/bin/sh
# Stands in for kubectl in test/deploy/recover.slow.test.ts.
# It answers from the files in the current folder, and appends each change to `changes`.
id=$(echo "$*" | sed -n 's/.*folio-recovery-\([0-9]\).*/\1/p')
case $* in
  *'{.metadata.namespace}') echo billing ;;
  *'{.spec.replicas}') cat replicas ;;
  *'annotations.folio-replicas}') cat annotation ;;
  *' annotate --overwrite '*) echo "$*" | sed 's/.*=//' >annotation ;;
  *' get pvc '*deletionTimestamp*) cat deleting ;;
  *' get pvc '*) ls | sed -n 's/^survey-\(.\)/data-folio-\1 Bound/p' ;;
  *' get pods '*nodeName*) cat stuck ;;
  *' get pods '*=learner*) cat learners ;;
  *' get pods '*restartCount*) head -n 1 starts && sed 1d starts >later && mv later starts ;;
  *' rollout status '*) [ ! -s starts ] ;;
  *' create configmap '*) mkdir lock ;;
  *' delete configmap/'*) rmdir lock ;;
  *' patch statefulset/'*) echo "$*" | sed 's/.*"replicas":\([0-9]\).*/\1/' | tee replicas | sed 's/^/scale /' >>changes ;;
  *' -f -'*) cat ;;
  *' wait '*) [ "$id" != "$(cat unmountable)" ] ;;
  *' -- folio recover '*' --id-distance '*) echo "$*" | sed 's/.*--id-distance \([0-9]*\) .*/recover, skipping \1 ids/' >>changes ;;
  *' -- folio recover '*) echo "recover $id" >>changes && cat "survey-$id" warning >&2 && exit "$(cat code)" ;;
  *' exec '*before-restore*) echo "aside $id" >>changes ;;
  *' exec '*) sed "s/^/$id /" "survey-$id" ;;
esac
