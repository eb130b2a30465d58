{{- if (.Values.networkPolicy).enabled }}
{{- $labels := include "quorumd.labels" . }}
{{- $clients := required "networkPolicy.clients needs a list; [] admits nobody" .Values.networkPolicy.clients }}
{{- $metrics := required "networkPolicy.metrics needs a list; [] admits nobody" .Values.networkPolicy.metrics -}}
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
