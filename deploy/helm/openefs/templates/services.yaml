{{- if not .Values.external.api }}
{{- $name := include "openefs.name" . }}
# The API and the console.
apiVersion: v1
kind: Service
metadata:
  {{- include "openefs.metadata" (list . "" "storage") | nindent 2 }}
  annotations: {{ toJson .Values.api.service.annotations }}
spec:
  type: {{ .Values.api.service.type }}
  ipFamilies: [{{ .Values.ipFamily | default "IPv4" }}]
  selector: {{- include "openefs.selector" (list . "storage") | nindent 4 }}
  ports: [{name: api, port: 2999}]
{{- range until (include "openefs.pods" . | int) }}
---
# A pod's address. The name of a headless Service would vanish with the pod, and be cached stale after it.
apiVersion: v1
kind: Service
metadata: {{- include "openefs.metadata" (list $ (print "-" .) "storage") | nindent 2 }}
spec:
  publishNotReadyAddresses: true
  ipFamilies: [{{ $.Values.ipFamily | default "IPv4" }}]
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }}
  ports:
    - {name: tunnel, port: 2050}
    - {name: api, port: 2999}
    - {name: metadata, port: 7001}
    {{- /* As many as the schema allows: during an upgrade, pods still serve the former list of disks. */}}
    {{- range $nth := until 32 }}
    - {name: disk{{ add1 $nth }}, port: {{ add 7002 $nth }}}
    {{- end }}
{{- end }}
{{- end }}
