{{- /* Argo CD skips these hooks. It would run them at every sync, and delete the volume when a sync fails. */}}
{{- $name := .Release.Name }}
{{- $restore := include "folio.restore" . | fromJson }}
{{- $restored := include "folio.restored" . | fromJson }}
{{- $isPreview := (.Values.restore | default dict).preview }}
{{- $isApplied := and $restore (deepEqual $restore $restored) }}
{{- $volumes := list }}
{{- range untilStep 1 8 1 }}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $name .) }}{{ $volumes = append $volumes . }}{{ end }}
{{- end }}
{{- /* The first volume alone may be left from a restore that failed. */}}
{{- $isReinstall := and $isApplied (has 1 $volumes) (has 2 $volumes) (has 3 $volumes) }}
{{- if and $restore (not $restore.safetyDistance) (not $isPreview) }}
{{- fail "restore.safetyDistance is missing; expected more than any sequence has drawn since the backup" }}
{{- end }}
{{- if or $isPreview (and $restore .Release.IsInstall (not $isReinstall)) }}
{{- $again := printf "To apply them again on purpose, run: kubectl delete configmap %s-restored" $name }}
{{- if $isApplied }}
{{- fail (printf "The last restore used the same restore values, and they apply once. Choose a new restore.safetyDistance, or add --set restore=null to restore nothing. %s" $again) }}
{{- end }}
{{- range $value := list "idDistance" "file" "until" "untilEntry" "cluster" "keepKeys" }}
{{- if and (get $restore $value) (eq (get $restore $value) (get $restored $value)) }}
{{- fail (printf "restore.%s is left from the last restore, and restore values apply once. Add --set restore.%[1]s=null. %s" $value $again) }}
{{- end }}
{{- end }}
{{- range $value := list "until" "untilEntry" "cluster" }}
{{- if and (get $restore $value) $restore.file }}
{{- fail (printf "restore.%s needs the archive, but restore.file names a file; expected only one of them" $value) }}
{{- else if and (get $restore $value) (not $.Values.backups.to) }}
{{- fail (printf "restore.%s needs the archive, but backups.to is empty; expected s3://bucket/path" $value) }}
{{- end }}
{{- end }}
{{- if not $isPreview }}
{{- with without $volumes 1 }}
{{- fail (printf "data-%s-%d still belongs to the old cluster. To keep its data, add --set restore=null. To replace it with a backup, follow docs/operations/containers.md#backups" $name (first .)) }}
{{- end }}
{{- end }}
{{- if not (or $isPreview (has 1 $volumes)) }}
# The volume that the StatefulSet's first pod will use.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $name }}-1
  labels: { app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: voter }
  {{- /* By default, Helm would delete an existing volume before it runs the hook. */}}
  annotations: { helm.sh/hook: pre-install, helm.sh/hook-weight: "-1", helm.sh/hook-delete-policy: hook-failed, argocd.argoproj.io/hook: Skip }
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources: { requests: { storage: {{ .Values.storage }} } }
{{- end }}
---
{{- $isFromArchive := and .Values.backups.to (not $restore.file) }}
{{- if $isPreview }}
# For show-backup.sh. It mounts no node's volume.
{{- else }}
# Restores a backup into that volume, which must be empty. The other nodes join when they start.
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
{{- if $isPreview }}
  generateName: {{ $name }}-show-backup-
  namespace: {{ .Release.Namespace }}
{{- else }}
  name: {{ $name }}-restore
  annotations: { helm.sh/hook: pre-install, helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded", helm.sh/hook-output-log-policy: "hook-succeeded,hook-failed", argocd.argoproj.io/hook: Skip }
{{- end }}
  labels: { app.kubernetes.io/name: {{ $name }}-backups }
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: { app.kubernetes.io/name: {{ $name }}-backups }
    spec:
      restartPolicy: Never
      {{- include "folio.pod" . | nindent 6 }}
      containers:
        - name: restore
          {{- include "folio.container" . | nindent 10 }}
          args:
            - restore
            - {{ ternary .Values.backups.to (printf "/backups/%s" (get $restore "file")) (not (not $isFromArchive)) | quote }}
            {{- with $restore.safetyDistance }}
            - --safety-distance={{ . }}
            {{- end }}
            {{- with $restore.idDistance }}
            - --id-distance={{ . }}
            {{- end }}
            - --data-dir=/data
            - --node-id=1
            - --address={{ include "folio.addresses" (list . "1" 7070) }}
            - --output=table
            {{- with $restore.until }}
            - {{ printf "--until=%s" . | quote }}
            {{- end }}
            {{- with $restore.untilEntry }}
            - --until-entry={{ . }}
            {{- end }}
            {{- with $restore.cluster }}
            - --cluster={{ . }}
            {{- end }}
            {{- if $restore.keepKeys }}
            - --keep-keys
            {{- end }}
            {{- if $isPreview }}
            - --dry-run
            {{- end }}
          {{- if .Values.backups.to }}
          {{- /* The ConfigMap doesn't exist before the installation. */}}
          envFrom:
            - secretRef: { name: {{ $name }}, optional: true }
            {{- with .Values.backups.secret }}
            - secretRef: { name: {{ quote . }} }
            {{- end }}
          env:
            - { name: BACKUP_TO, value: {{ quote .Values.backups.to }} }
            {{- range $variable, $value := include "folio.settings" . | fromYaml }}
            {{- if hasPrefix "AWS_" $variable }}
            - { name: {{ $variable }}, value: {{ quote $value }} }
            {{- end }}
            {{- end }}
          {{- end }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            {{- if not $isFromArchive }}
            - { name: backups, mountPath: /backups, readOnly: true }
            {{- end }}
      volumes:
        {{- if $isPreview }}
        - { name: data, emptyDir: {} }
        {{- else }}
        - { name: data, persistentVolumeClaim: { claimName: data-{{ $name }}-1 } }
        {{- end }}
        - { name: tmp, emptyDir: {} }
        {{- if not $isFromArchive }}
        - { name: backups, persistentVolumeClaim: { claimName: {{ $name }}-backups } }
        {{- end }}
{{- end }}
