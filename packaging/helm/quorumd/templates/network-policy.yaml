{{- if (.Values.networkPolicy).enabled }}
{{- $labels := include "quorumd.labels" . }}
{{- $clients := dig "clients" (list (dict "podSelector" dict)) .Values.networkPolicy }}
{{- $metrics := dig "metrics" (list (dict "namespaceSelector" dict)) .Values.networkPolicy -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: {{ include "quorumd.objectName" . }}, labels: {{ $labels }}}
spec:
  podSelector: {matchLabels: {{ $labels }}}
  policyTypes: [Ingress]
  ingress:
    - {ports: [{port: 2379}, {port: 2380}], from: [{podSelector: {matchLabels: {{ $labels }}}}]}
    - {ports: [{port: 2379}], from: [{podSelector: {matchLabels: {{ include "quorumd.checkLabels" . }}}}]}
    {{- /* A rule with an empty `from` would admit everybody. */}}
    {{- with $clients }}
    - {ports: [{port: 2379}], from: {{ toJson . }}}
    {{- end }}
    {{- with $metrics }}
    - {ports: [{port: 2381}], from: {{ toJson . }}}
    {{- end }}
{{- end }}
