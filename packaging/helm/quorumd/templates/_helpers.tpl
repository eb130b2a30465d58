{{/*
'helm upgrade --reuse-values' keeps the defaults of the earlier chart. So every template must work without the values
that came after 0.7.0. Under 'helm template', every run is an installation, and lookup finds nothing.
*/}}

{{/* The name of the StatefulSet. The names of members, claims and certificates depend on it, so it must never change. */}}
{{- define "quorumd.name" -}}
{{ .Values.name | default .Release.Name }}
{{- end }}

{{/*
The name of the other objects. A parent from 'helm create' gives the release's name to its own objects if that contains
the parent's name. A running service keeps its name.
*/}}
{{- define "quorumd.objectName" -}}
{{- $selector := lookup "v1" "Service" .Release.Namespace .Release.Name | dig "spec" "selector" dict }}
{{- $isTaken := and (contains "/charts/" .Template.BasePath) (contains (splitList "/" .Template.BasePath | first) .Release.Name) }}
{{- if or .Values.name (not $isTaken) (eq (get $selector "app.kubernetes.io/name") "quorumd") }}
{{- include "quorumd.name" . }}
{{- else }}
{{- printf "%s-%s" .Release.Name .Chart.Name | lower | trunc 63 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{- define "quorumd.labels" -}}
{app.kubernetes.io/name: quorumd, app.kubernetes.io/instance: {{ include "quorumd.name" . | quote }}}
{{- end }}

{{/* The pod of the member check must not match the selectors of the members. */}}
{{- define "quorumd.checkLabels" -}}
{app.kubernetes.io/name: quorumd-check, app.kubernetes.io/instance: {{ include "quorumd.name" . | quote }}}
{{- end }}

{{- define "quorumd.domain" -}}
{{ include "quorumd.name" . }}-members.{{ .Release.Namespace }}.svc
{{- end }}

{{/* A list as words of a shell command. */}}
{{- define "quorumd.words" -}}
{{ range . }} '{{ kindIs "float64" . | ternary (int64 .) . | toString | replace "'" "'\\''" }}'{{ end }}
{{- end }}

{{- define "quorumd.baseConfig" -}}
{{- $name := include "quorumd.name" . -}}
node: {data_dir: /var/lib/quorumd/data}
cluster:
  name: {{ printf "%s.%s" $name .Release.Namespace | trunc 64 | quote }}
  auto_join: {{ .Values.autoJoin }}
  members:
    {{- range until (int (max 1 .Values.replicas)) }}
    {{ $name }}-{{ . }}: {{ $name }}-{{ . }}.{{ include "quorumd.domain" $ }}:2380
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

{{/* The text of quorumd.yaml. */}}
{{- define "quorumd.config" -}}
{{ mergeOverwrite (include "quorumd.baseConfig" . | fromYaml) .Values.config | toYaml }}
{{- end }}

{{/* "true" if this text of quorumd.yaml has cluster.auto_join, and otherwise empty. */}}
{{- define "quorumd.joins" -}}
{{ if fromYaml . | dig "cluster" "auto_join" false | toString | eq "true" }}true{{ end }}
{{- end }}

{{/* It changes with each value that restarts the pods. */}}
{{- define "quorumd.checksum" -}}
{{ omit .Values "replicas" "serviceMonitor" "service" "networkPolicy" "checkMembers" | toJson | print .Chart.Version | sha256sum }}
{{- end }}

{{/* "true" if the claim of a pod exists, and otherwise empty. It takes a list of the root and the ordinal. */}}
{{- define "quorumd.hasClaim" -}}
{{- $root := first . }}
{{- if lookup "v1" "PersistentVolumeClaim" $root.Release.Namespace (printf "data-%s-%d" (include "quorumd.name" $root) (last .)) }}true{{ end }}
{{- end }}

{{/* The fields that the members' pods share with the pod of the member check. */}}
{{- define "quorumd.pod" -}}
enableServiceLinks: false # their variables could begin with QUORUMD_
automountServiceAccountToken: false
securityContext: {{ toJson .Values.podSecurityContext }}
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* The user's affinity, and the rule that keeps the members apart. */}}
{{- define "quorumd.affinity" -}}
{{- $affinity := .Values.affinity | default dict | deepCopy }}
{{- with .Values.topologyKey }}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" }}
{{- $apart := dict "topologyKey" . "labelSelector" (dict "matchLabels" (include "quorumd.labels" $ | fromYaml)) }}
{{- $anti := $affinity.podAntiAffinity | default dict }}
{{- $_ := set $affinity "podAntiAffinity" (set $anti $required (append (get $anti $required | default list) $apart)) }}
{{- end }}
{{- toJson $affinity }}
{{- end }}

{{/* Empty: the namespace's default account. */}}
{{- define "quorumd.serviceAccount" -}}
{{- with .Values.serviceAccount }}
{{- .name | default (.create | default false | ternary (include "quorumd.objectName" $) "") }}
{{- end }}
{{- end }}

{{/* The fields that all containers share. */}}
{{- define "quorumd.image" -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- with .Values.image.pullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The fields that the containers of a member's pod share. It ends with the list of mounts. */}}
{{- define "quorumd.container" -}}
{{ include "quorumd.image" . }}
env:
  - {name: QUORUMD_NODE_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: QUORUMD_ADVERTISE_CLIENT, value: "$(QUORUMD_NODE_NAME).{{ include "quorumd.domain" . }}:2379"}
  - {name: QUORUMD_ADVERTISE_PEER, value: "$(QUORUMD_NODE_NAME).{{ include "quorumd.domain" . }}:2380"}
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
