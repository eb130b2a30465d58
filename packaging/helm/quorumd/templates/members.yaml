{{- $name := include "quorumd.name" . }}
{{- $objectName := include "quorumd.objectName" . }}
{{- $joins := include "quorumd.config" . | include "quorumd.joins" }}
{{- $labels := include "quorumd.labels" . }}
{{- $shared := include "quorumd.container" . | indent 10 | trim }}
{{- $done := "{exec: {command: [test, -e, /run/quorumd/done]}, periodSeconds: 2, timeoutSeconds: 5}" }}
{{- $variables := empty .Values.archive.secret | ternary "[]" (printf "[{secretRef: {name: %q}}]" .Values.archive.secret) }}
{{- $restores := or .Values.restore.time .Values.restore.file }}
{{- if and $restores .Release.IsUpgrade }}
{{- fail "a restore needs 'helm install' and empty volumes. Afterwards uninstall it, and install without the restore" }}
{{- end }}
{{- if gt (int .Values.replicas) 15 }}
{{- fail "a cluster has at most 15 members" }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- /* Without autoJoin, empty pods found a cluster with the members in their file. */}}
  {{- if and (not $.Values.autoJoin) .spec.replicas (ne (int .spec.replicas) (int $.Values.replicas)) }}
    {{- fail "a change of replicas needs autoJoin. To lower replicas, set it in the same upgrade. To raise them, first set it in an upgrade of its own" }}
  {{- end }}
  {{- /* A rolling update waits for the new pods, and these wait for a leader that has autoJoin. */}}
  {{- if and (lt (int .spec.replicas) (int $.Values.replicas)) (dig "metadata" "annotations" "quorumd/auto-join" "" .spec.template) }}
    {{- range $ordinal := until (int .spec.replicas) }}
      {{- with lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name $ordinal) }}
        {{- if not (dig "metadata" "annotations" "quorumd/auto-join" "" .) }}
          {{- fail (printf "%s has not restarted with autoJoin yet. Wait for 'kubectl rollout status statefulset/%s', then raise replicas" .metadata.name $name) }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- else }}
  {{- if .Release.IsUpgrade }}
    {{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
      {{- $isOwn := or (not (contains "/charts/" $.Template.BasePath)) (eq (dig "metadata" "annotations" "quorumd/chart" "" .) $.Template.BasePath) }}
      {{- if and $isOwn (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name) }}
        {{- fail (printf "another name would begin an empty cluster. Keep name=%s" .metadata.name) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $annotations := dict "kubectl.kubernetes.io/default-container" "quorumd" }}
{{- $_ := set $annotations "checksum/config" (include "quorumd.checksum" .) }}
{{- if $joins }}
{{- $_ := set $annotations "quorumd/auto-join" "true" }}
{{- end -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ $objectName }}, labels: {{ $labels }}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {{ $labels }}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}, labels: {{ $labels }}, annotations: {quorumd/chart: {{ quote .Template.BasePath }}}}
spec:
  serviceName: {{ $name }}-members
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel # the first member is not ready without the others
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      labels: {{ merge (fromYaml $labels) (.Values.podLabels | default dict) | toJson }}
      annotations: {{ merge $annotations (.Values.podAnnotations | default dict) | toJson }}
    spec:
      {{- include "quorumd.pod" . | nindent 6 }}
      {{- with include "quorumd.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      {{- with include "quorumd.affinity" . | fromJson }}
      affinity: {{ toJson . }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{ toJson . }}
      {{- end }}
      containers:
        - name: quorumd
          resources: {{ toJson .Values.resources }}
          {{ $shared }}
        {{- if $restores }}
          command: [sh, -e, /etc/quorumd/restore.sh]
          envFrom: {{ $variables }}
          readinessProbe: {{ $done }}
        {{- else }}
          {{- if $joins }}
          # The command does not depend on replicas, so that scaling restarts no member.
          command:
            - sh
            - -ec
            - "[ ! -e /etc/quorumd/bootstrap.sh ] || . /etc/quorumd/bootstrap.sh; exec quorumd serve --config /etc/quorumd/quorumd.yaml"
          {{- else }}
          command: [quorumd, serve, --config, /etc/quorumd/quorumd.yaml]
          {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 900}
          livenessProbe: {httpGet: {path: /livez, port: metrics}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2, timeoutSeconds: 2}
        {{- if .Values.auth.secret }}
        - name: users
          command: [sh, -e, /etc/quorumd/users.sh]
          resources: {{ toJson .Values.sidecarResources }}
          readinessProbe: {{ $done }}
          {{ $shared }}
            - {name: passwords, mountPath: /etc/quorumd-passwords}
        {{- end }}
        {{- if .Values.archive.to }}
        - name: archive
          command: [sh, -e, /etc/quorumd/archive.sh]
          resources: {{ toJson .Values.sidecarResources }}
          envFrom: {{ $variables }}
          {{ $shared }}
        {{- end }}
        {{- if (.Values.standby).from }}
        - name: standby
          command: [sh, -e, /etc/quorumd/standby.sh]
          resources: {{ toJson .Values.sidecarResources }}
          {{ $shared }}
          {{- if .Values.standby.secret }}
            - {name: source, mountPath: /etc/quorumd-source}
          {{- end }}
        {{- end }}
        {{- end }}
      volumes:
        - {name: config, configMap: {name: {{ $objectName }}}}
        - {name: run, emptyDir: {}}
        - {name: scratch, emptyDir: {}}
        {{- range $volume, $secret := dict "tls" .Values.tls.secret "passwords" .Values.auth.secret "source" (.Values.standby).secret }}
        {{- if $secret }}
        - {name: {{ $volume }}, secret: {secretName: {{ quote $secret }}, defaultMode: 288}} # mode 0440
        {{- end }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1 # the API server adds these two, and Argo CD would report the difference
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ .Values.storage.size }}}}
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
