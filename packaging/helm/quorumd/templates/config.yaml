{{- $objectName := include "quorumd.objectName" . }}
{{- $config := include "quorumd.config" . -}}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $objectName }}, labels: {{ include "quorumd.labels" . }}}
data:
  quorumd.yaml: |
    {{- $config | nindent 4 }}
  replicas: {{ int .Values.replicas | quote }}
  tasks.sh: |
    {{- .Files.Get "files/tasks.sh" | trim | nindent 4 }}
  {{- /* Only a release that begins as one replica with autoJoin may bootstrap. Any other has lost its volume. */}}
  {{- $running := lookup "v1" "ConfigMap" .Release.Namespace $objectName }}
  {{- $isNew := or .Release.IsInstall (not (or $running (include "quorumd.hasClaim" (list . 0)))) }}
  {{- $wasNew := dig "data" "bootstrap.sh" "" $running }}
  {{- if and (include "quorumd.joins" $config) (eq (int .Values.replicas) 1) (or $isNew $wasNew) }}
  bootstrap.sh: |
    . /etc/quorumd/tasks.sh
    bootstrap {{- include "quorumd.words" (list (fromYaml $config).node.data_dir) }}
  {{- end }}
  {{- if .Values.auth.secret }}
  users.sh: |
    . /etc/quorumd/tasks.sh
    retry add_user root
    retry admin auth enable
    {{- $names := list }}
    {{- range $user := .Values.auth.users }}
    {{- if not (kindIs "string" (required "each of auth.users needs a name" .name)) }}
    {{- fail (printf "auth.users: put the name %v in quotes" .name) }}
    {{- end }}
    {{- range $type, $prefixes := pick $user "read" "write" "readwrite" }}
    {{- if not (kindIs "slice" ($prefixes | default list)) }}
    {{- fail (printf "auth.users: %s of %s must be a list" $type $user.name) }}
    {{- end }}
    {{- end }}
    {{- if has .name $names }}
    {{- fail (printf "auth.users has %s twice" .name) }}
    {{- end }}
    {{- $names = append $names .name }}
    retry add_user {{- include "quorumd.words" (list .name) }}{{ if .certificate }} --no-password{{ end }}
    {{- $all := concat (.read | default list) (.write | default list) (.readwrite | default list) }}
    {{- if ne (len $all) (len (uniq $all)) }}
    {{- fail (printf "auth.users: %s has a prefix twice. List it once, under readwrite" .name) }}
    {{- end }}
    {{- range $type, $prefixes := omit $user "name" "certificate" }}
    {{- if not (has $type (list "read" "write" "readwrite")) }}
    {{- fail (printf "auth.users: expected name, certificate, read, write or readwrite, got %s" $type) }}
    {{- end }}
    {{- range $prefixes }}
    {{- if not (kindIs "string" .) }}
    {{- fail (printf "auth.users: put the prefixes of %s in quotes" $user.name) }}
    {{- end }}
    retry grant {{- include "quorumd.words" (list $user.name $type .) }}
    {{- end }}
    {{- end }}
    {{- end }}
    finish
  {{- else if .Values.auth.users }}
  {{- fail "auth.users needs auth.secret, with a password for root" }}
  {{- end }}
  {{- if .Values.archive.to }}
  archive.sh: |
    . /etc/quorumd/tasks.sh
    [ "${QUORUMD_NODE_NAME##*-}" -lt {{ int .Values.archive.archivers }} ] || idle
    keep_running quorumd archive run --socket /run/quorumd/admin.sock --to {{- include "quorumd.words" (prepend .Values.archive.options .Values.archive.to) }}
  {{- end }}
  {{- if (.Values.standby).from }}
  {{- if .Values.auth.secret }}
  {{- fail "a standby gets the users of its source. Set auth.secret after the promotion, in place of standby.from" }}
  {{- end }}
  standby.sh: |
    . /etc/quorumd/tasks.sh
    [ "${QUORUMD_NODE_NAME##*-}" -lt 2 ] || idle
    replicate --from {{- include "quorumd.words" (prepend (.Values.standby.options | default list) .Values.standby.from) }}
  {{- end }}
  {{- with .Values.restore }}
  {{- if or .time .file }}
  restore.sh: |
    . /etc/quorumd/tasks.sh
    # The pod may restart after its work. Only this installation knows the file's name.
    restored=/var/lib/quorumd/restored-{{ randAlphaNum 12 }}
    [ ! -e $restored ] || finish
    {{- if .time }}
    {{- if or .file (not (regexMatch "^[0-9]{4}-" (toString .time))) }}
    {{- fail "all members must restore the same state: give either restore.file, or restore.time with a date" }}
    {{- end }}
    {{- $from := required "restore.time needs archive.to" $.Values.archive.to }}
    quorumd archive restore /var/tmp/restored --force {{- include "quorumd.words" (concat (list "--from" $from "--to-time" .time) .archiveOptions) }}
    {{- end }}
    quorumd snapshot restore --config /etc/quorumd/quorumd.yaml {{- include "quorumd.words" (append .options (.file | default "/var/tmp/restored")) }}
    touch $restored
    finish
  {{- end }}
  {{- end }}
