{{- /* A rollback renders no template. It runs only the hooks of the revision that it returns to. */}}
{{- if and (ne (toString .Values.checkMembers) "false") (int .Values.replicas) }}
{{- $name := include "quorumd.name" . }}
{{- $objectName := include "quorumd.objectName" . }}
{{- $config := include "quorumd.config" . }}
{{- $joins := include "quorumd.joins" $config }}

{{- $wanted := int .Values.replicas }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $replicas := dig "spec" "replicas" 0 $running | int }}

{{- /* Without pods, only the claims tell of the members. */}}
{{- if not $replicas }}
{{- if include "quorumd.hasClaim" (list . $wanted) }}
{{- fail (printf "the claim data-%s-%d exists, so replicas=%d would leave a member without its pod. Raise replicas, or delete the claims of removed members" $name $wanted $wanted) }}
{{- end }}
{{- if and (not $joins) (include "quorumd.hasClaim" (list . 0)) (not (include "quorumd.hasClaim" (list . (sub $wanted 1)))) }}
{{- fail (printf "the claim data-%s-%d is missing, so new pods could begin another cluster beside the data in data-%s-0. Keep the earlier number of replicas, or set autoJoin" $name (sub $wanted 1) $name) }}
{{- end }}
{{- end }}

{{- /* A faulty upgrade may have taken autoJoin out of the ConfigMap, while most pods still have it. */}}
{{- $joined := lookup "v1" "ConfigMap" .Release.Namespace $objectName | dig "data" "quorumd.yaml" "" | include "quorumd.joins" }}
{{- if and $replicas (lookup "v1" "Pod" .Release.Namespace (printf "%s-0" $name) | dig "metadata" "annotations" "quorumd/auto-join" "") }}
{{- $joined = "true" }}
{{- end }}
{{- $isReady := ge (dig "status" "readyReplicas" 0 $running | int) $replicas }}
{{- $lastPod := lookup "v1" "Pod" .Release.Namespace (printf "%s-%d" $name (sub (min $wanted ($replicas | default $wanted)) 1)) }}
{{- $restarts := ne (dig "metadata" "annotations" "checksum/config" (include "quorumd.checksum" .) $lastPod) (include "quorumd.checksum" .) }}
{{- $oldClaims := list }}
{{- range untilStep $replicas (ternary 0 $wanted (eq $replicas 0)) 1 }}
{{- if include "quorumd.hasClaim" (list $ .) }}
{{- $oldClaims = append $oldClaims . }}
{{- end }}
{{- end }}

{{- /* An upgrade needs no check if it is known to be harmless. */}}
{{- $events := list "rollback" "upgrade" }}
{{- if and $replicas (le $replicas $wanted) (or $joined (not $joins)) $isReady (not $oldClaims) }}
{{- $events = list "rollback" }}
{{- end }}

{{- /* The check connects as a client. Of the extra volumes, it gets only those with a member's TLS files. */}}
{{- $files := dict }}
{{- $extra := dict }}
{{- with (fromYaml $config).tls }}
  {{- if has .clients (list "required" "optional") }}
    {{- range $variable, $file := dict "QUORUMD_CACERT" .ca "QUORUMD_CERT" .cert "QUORUMD_KEY" .key }}
      {{- if $file }}
        {{- $_ := set $files $variable $file }}
        {{- range $.Values.extraVolumeMounts }}
          {{- if hasPrefix .mountPath $file }}
            {{- $_ := set $extra .name true }}
          {{- end }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /* 'helm template | kubectl apply' creates hooks like other objects, and a Job cannot change. So its name does. */}}
{{- $checksum := toJson .Values | print .Chart.Version (.Files.Get "files/check.sh") | sha256sum | trunc 6 }}
{{- range $event := $events }}
{{- with $ }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ trunc 41 $name | trimSuffix "-" }}-check-{{ $event }}-{{ $checksum }}
  labels: {{ include "quorumd.checkLabels" . }}
  annotations:
    helm.sh/hook: pre-{{ $event }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240 # Helm waits for 300
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: {{ merge (include "quorumd.checkLabels" . | fromYaml) (.Values.podLabels | default dict) | toJson }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "quorumd.pod" . | nindent 6 }}
      {{- if not (.Values.serviceAccount).create }}{{/* an account of this chart may not exist yet */}}
      {{- with include "quorumd.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      {{- end }}
      {{- with (.Values.affinity).nodeAffinity }}
      affinity: {nodeAffinity: {{ toJson . }}}
      {{- end }}
      restartPolicy: Never
      containers:
        - name: check
          {{- include "quorumd.image" . | nindent 10 }}
          resources: {{ toJson .Values.sidecarResources }}
          command:
            - sh
            - -ec
            - |
              {{- .Files.Get "files/check.sh" | trim | nindent 14 }}
          env:
            {{- range $variable, $file := $files }}
            - {name: {{ $variable }}, value: {{ quote $file }}}
            {{- end }}
            - {name: EVENT, value: {{ $event }}}
            - {name: NAME, value: {{ quote $name }}}
            - {name: DOMAIN, value: {{ include "quorumd.domain" . | quote }}}
            - {name: REPLICAS, value: {{ int .Values.replicas | quote }}}
            - {name: AUTO_JOIN, value: {{ $joins | default "false" | quote }}}
            {{- if eq $event "upgrade" }}{{/* a later rollback would meet other pods */}}
            - {name: HAD_AUTO_JOIN, value: {{ $joined | default "false" | quote }}}
            - {name: RESTARTS, value: {{ quote $restarts }}}
            - {name: OLD_CLAIMS, value: {{ join " " $oldClaims | quote }}}
            {{- end }}
          volumeMounts:
            - {name: config, mountPath: /etc/running}
            {{- if .Values.tls.secret }}
            - {name: tls, mountPath: /etc/quorumd-tls}
            {{- end }}
            {{- if .Values.auth.secret }}
            - {name: passwords, mountPath: /etc/quorumd-passwords}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            {{- if hasKey $extra .name }}
            - {{ toJson . }}
            {{- end }}
            {{- end }}
      # Argo CD runs this hook before the first installation too, so each of these may be missing.
      volumes:
        - name: config
          projected:
            sources:
              {{- range list $objectName $name | uniq }}{{/* a subchart's ConfigMap may still have the release's name */}}
              - configMap: {name: {{ . }}, optional: true, items: [{key: quorumd.yaml, path: {{ . }}}, {key: replicas, path: {{ . }}.replicas}]}
              {{- end }}
        {{- range $volume, $secret := dict "tls" .Values.tls.secret "passwords" .Values.auth.secret }}
        {{- if $secret }}
        - {name: {{ $volume }}, secret: {secretName: {{ quote $secret }}, optional: true, defaultMode: 288}} # mode 0440
        {{- end }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        {{- if hasKey $extra .name }}
        - {{ toJson . }}
        {{- end }}
        {{- end }}
{{- end }}
{{- end }}
{{- end }}
