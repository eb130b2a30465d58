{{- $name := include "quorumd.name" . }}
{{- $objectName := include "quorumd.objectName" . }}
{{- $labels := include "quorumd.labels" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $objectName }}
  labels: {{ $labels }}
  {{- with (.Values.service).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  selector: {{ $labels }}
  ports: [{name: client, port: 2379}]
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}-members, labels: {{ $labels }}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # a member becomes ready only after it has found the others
  selector: {{ $labels }}
  ports: [{name: client, port: 2379}, {name: peer, port: 2380}, {name: metrics, port: 2381}]
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: {{ $objectName }}, labels: {{ merge (fromYaml $labels) .Values.serviceMonitor.labels | toJson }}}
spec:
  selector: {matchLabels: {{ $labels }}}
  jobLabel: app.kubernetes.io/name # docs/monitoring/alerts.yml expects this job, and the label `cluster`
  endpoints:
    - port: metrics
      interval: {{ .Values.serviceMonitor.interval }}
      relabelings: [{targetLabel: cluster, replacement: "{{ $name }}.{{ .Release.Namespace }}"}]
{{- end }}
