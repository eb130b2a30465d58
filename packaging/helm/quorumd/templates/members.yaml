{{- $labels := include "quorumd.labels" . }}
{{- $shared := include "quorumd.container" . | indent 10 | trim }}
{{- $done := "{exec: {command: [test, -e, /run/quorumd/done]}, periodSeconds: 2, timeoutSeconds: 5}" }}
{{- $variables := empty .Values.archive.secret | ternary "[]" (printf "[{secretRef: {name: %q}}]" .Values.archive.secret) }}
{{- $restores := or .Values.restore.time .Values.restore.file }}
{{- if and $restores .Release.IsUpgrade }}
{{- fail "a restore needs 'helm install' and empty volumes. Afterwards uninstall it, and install without the restore" }}
{{- end }}
{{- $claim := printf "data-%s-0" .Release.Name }}
{{- if and .Values.autoJoin .Release.IsInstall (eq (int .Values.replicas) 1) (not $restores) (not (lookup "v1" "PersistentVolumeClaim" .Release.Namespace $claim)) }}
{{- fail "install one replica without autoJoin. Set it with 'helm upgrade' before you raise replicas" }}
{{- end }}
{{- if gt (int .Values.replicas) 15 }}
{{- fail "a cluster has at most 15 members" }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if and (not $.Values.autoJoin) .spec.replicas (ne (int .spec.replicas) (int $.Values.replicas)) }}
{{- fail "a change of replicas needs autoJoin" }}
{{- else if and $.Values.replicas (gt (sub .spec.replicas $.Values.replicas) 1) }}
{{- fail "lower replicas by one at a time, each after 'quorumd member remove'. Otherwise the majority is at risk" }}
{{- end }}
{{- end -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ .Release.Name }}, labels: {{ $labels }}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {{ $labels }}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ .Release.Name }}, labels: {{ $labels }}}
spec:
  serviceName: {{ .Release.Name }}-members
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel # the first member is not ready without the others
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      labels: {{ $labels }}
      annotations:
        kubectl.kubernetes.io/default-container: quorumd
        checksum/config: {{ omit .Values "replicas" "serviceMonitor" | toJson | print .Chart.Version | sha256sum | quote }}
    spec:
      enableServiceLinks: false # their variables could begin with QUORUMD_
      automountServiceAccountToken: false
      securityContext: {{ toJson .Values.podSecurityContext }}
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- with .Values.topologyKey }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: {{ . }}, labelSelector: {matchLabels: {{ $labels }}}}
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
          command: [quorumd, serve, --config, /etc/quorumd/quorumd.yaml]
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
        {{- end }}
      volumes:
        - {name: config, configMap: {name: {{ .Release.Name }}}}
        - {name: run, emptyDir: {}}
        - {name: scratch, emptyDir: {}}
        {{- range $name, $secret := dict "tls" .Values.tls.secret "passwords" .Values.auth.secret }}
        {{- if $secret }}
        - {name: {{ $name }}, secret: {secretName: {{ quote $secret }}, defaultMode: 288}} # mode 0440
        {{- end }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ .Values.storage.size }}}}
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
