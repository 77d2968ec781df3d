{{- $metadata := include "openefs.metadata" (list . "" "storage") | fromYaml }}
{{- $_ := merge $metadata.labels .Values.monitoring.labels }}
{{- if and .Values.monitoring.podMonitor (not .Values.external.api) }}
{{- $jobs := dict "metadata" "metadata" "control" "control" "frontend" "frontend" }}
{{- range $nth, $_ := include "openefs.disks" . | fromJsonArray }}
{{- $_ := set $jobs (print "disk" (add1 $nth)) "datanode" }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- toYaml $metadata | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "openefs.selector" (list . "storage") | nindent 6 }}
  attachMetadata: {node: true}
  podMetricsEndpoints:
    {{- range $port, $job := $jobs }}
    - port: {{ $port }}
      # The alerts need the role as `job`, and the zone as `az`.
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ $job }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name, __meta_kubernetes_pod_container_name], separator: /}
        - {action: replace, targetLabel: az, sourceLabels: [__meta_kubernetes_pod_node_name]}
        - {action: replace, targetLabel: az, sourceLabels: [__meta_kubernetes_node_label_topology_kubernetes_io_zone], regex: (.+)}
        {{- if include "openefs.hasVolumes" $ }}
        - {action: replace, targetLabel: az, sourceLabels: [__meta_kubernetes_pod_name]}
        {{- end }}
        {{- range $.Values.nodes }}
        {{- if .zone }}
        - {action: replace, targetLabel: az, sourceLabels: [__meta_kubernetes_pod_node_name], regex: {{ regexQuoteMeta .name | quote }}, replacement: {{ quote .zone }}}
        {{- end }}
        {{- end }}
    {{- end }}
{{- end }}
{{- with .Values.monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- toYaml $metadata | nindent 2 }}
spec: {{- fromYaml . | toYaml | nindent 2 }}
{{- end }}
