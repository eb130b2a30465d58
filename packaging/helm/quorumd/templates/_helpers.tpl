{{- define "quorumd.labels" -}}
{app.kubernetes.io/name: quorumd, app.kubernetes.io/instance: {{ quote .Release.Name }}}
{{- end }}

{{- define "quorumd.domain" -}}
{{ .Release.Name }}-members.{{ .Release.Namespace }}.svc
{{- end }}

{{/* A list as words of a shell command. */}}
{{- define "quorumd.words" -}}
{{ range . }} '{{ kindIs "float64" . | ternary (int64 .) . | toString | replace "'" "'\\''" }}'{{ end }}
{{- end }}

{{- define "quorumd.config" -}}
node: {data_dir: /var/lib/quorumd/data}
cluster:
  name: {{ printf "%s.%s" .Release.Name .Release.Namespace | trunc 64 | quote }}
  auto_join: {{ .Values.autoJoin }}
  members:
    {{- range until (int (max 1 .Values.replicas)) }}
    {{ $.Release.Name }}-{{ . }}: {{ $.Release.Name }}-{{ . }}.{{ include "quorumd.domain" $ }}:2380
    {{- end }}
listen: {client: "*:2379", peer: "*:2380", metrics: "*:2381", admin: /run/quorumd/admin.sock}
{{- if .Values.auth.secret }}
keyspaces: {default_closed: true} # until authentication is on
{{- end }}
{{- if .Values.tls.secret }}
tls:
  clients: required
  members: required
  members_by_host: true
  member_names: ["*.{{ include "quorumd.domain" . }}"]
  ca: /etc/quorumd-tls/ca.crt
  cert: /etc/quorumd-tls/tls.crt
  key: /etc/quorumd-tls/tls.key
{{- else if .Values.autoJoin }}
{{- fail "autoJoin needs tls.secret, because only a certificate proves a new member" }}
{{- end }}
{{- end }}

{{/* The fields that all containers share. It ends with the list of mounts. */}}
{{- define "quorumd.container" -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
env:
  - {name: QUORUMD_NODE_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: QUORUMD_ADVERTISE_CLIENT, value: "$(QUORUMD_NODE_NAME).{{ include "quorumd.domain" . }}:2379"}
  - {name: QUORUMD_ADVERTISE_PEER, value: "$(QUORUMD_NODE_NAME).{{ include "quorumd.domain" . }}:2380"}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: config, mountPath: /etc/quorumd}
  - {name: run, mountPath: /run/quorumd}
  - {name: scratch, mountPath: /var/tmp}
  - {name: data, mountPath: /var/lib/quorumd}
  {{- if .Values.tls.secret }}
  - {name: tls, mountPath: /etc/quorumd-tls}
  {{- end }}
  {{- range .Values.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}
