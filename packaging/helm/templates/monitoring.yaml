{{- $name := include "meta.fullname" . }}
{{- /* Each release is a job of its own, because some alerts aggregate over the job. */}}
{{- $job := print .Release.Namespace "/" $name }}
{{- $labels := merge (include "meta.labels" . | fromYaml) ((.Values.monitoring).labels | default dict) }}
{{- if (.Values.monitoring).enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{ toJson $labels }}
spec:
  selector:
    matchLabels: {{- include "meta.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: admin
      path: /v1/metrics
      scheme: {{ include "meta.scheme" . }}
      {{- if eq (include "meta.scheme" .) "https" }}
      tlsConfig:
        serverName: {{ include "meta.tlsDomain" . | quote }}
        ca:
          secret: {name: {{ quote .Values.tls.secretName }}, key: ca.crt}
      {{- end }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ quote $job }}}
        # A pod keeps its name when its address changes.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{ toJson $labels }}
{{- $rules := .Files.Get "files/rules.yml" | replace "job=\"databend-meta\"" (printf "job=%q" $job) | replace "https://" (printf "%s://" (include "meta.scheme" .)) | fromYaml }}
{{- /* An absent series has no namespace that the alert could inherit. */}}
{{- range (first $rules.groups).rules }}
{{- if hasPrefix "absent(" .expr }}{{ $_ := set .labels "namespace" $.Release.Namespace }}{{ end }}
{{- end }}
spec: {{- toYaml $rules | nindent 2 }}
{{- end }}
{{- if (.Values.monitoring).dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  labels: {{ merge (dict "grafana_dashboard" "1") $labels | toJson }}
data:
  databend-meta.json: {{ .Files.Get "files/grafana.json" | toJson }}
{{- end }}
