{{- /* What each role's configuration file has beside its identity. */}}
{{- define "openefs.roleSettings" }}
{{- $services := print "*." .Release.Namespace ".svc" }}
{{- $names := concat (list $services (print $services ".cluster.local") (include "openefs.name" .)) .Values.api.names }}
{{- $settings := dict "metadata" dict "datanode" dict "frontend" (dict "tunnel_port" 2050 "tunnel_only" true) "control" (dict "region" .Values.region "api_names" $names "api_limits" (dict "file_systems" 10000)) }}
{{- if .Values.indexDisk }}{{ $_ := set $settings.datanode "index_dir" "/index/openefs-index" }}{{ end }}
{{- range $role, $keys := mergeOverwrite $settings (deepCopy .Values.config) }}
{{ $role }}.yaml: {{ toYaml $keys | quote }}
{{- end }}
{{- end }}

{{- if not .Values.external.api }}
{{- $cluster := include "openefs.csiCluster" . | quote }}
{{- $mount := `["openefs:ClientTunnel", "elasticfilesystem:ClientMount", "elasticfilesystem:ClientWrite", "elasticfilesystem:ClientRootAccess"]` }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "openefs.metadata" (list . "-settings" "storage") | nindent 2 }}
data:
  {{- include "openefs.roleSettings" . | trim | nindent 2 }}
  release: {{ quote .Release.Name }}
  namespace: {{ quote .Release.Namespace }}
  key-copy-namespace: {{ include "openefs.keyCopyNamespace" . | quote }}
  {{- if .Values.holdUpgrade }}
  hold-upgrade: ""
  {{- end }}
  {{- if include "openefs.hasVolumes" . }}
  state-size: {{ quote .Values.volumes.state }}
  data-size: {{ quote .Values.volumes.data }}
  {{- else }}
  nodes-are-permanent: {{ .Values.nodesArePermanent | default false | quote }}
  index-disk: {{ quote .Values.indexDisk }}
  {{- end }}
  {{- range $value := list "backups" "coldBucket" }}
  {{ $value }}.json: {{ index $.Values $value | toJson | quote }}
  {{- with (index $.Values $value).ca }}
  {{ $value }}-ca.pem: {{ quote . }}
  {{- end }}
  {{- end }}
  {{- with .Values.stopMetadataOf }}
  {{ . }}.stop-metadata: ""
  {{- end }}
  csi-controller.json: |
    {"Version": "2012-10-17", "Statement": [
      {"Effect": "Allow", "Resource": "*",
       "Action": ["elasticfilesystem:CreateFileSystem", "openefs:PutQuota"],
       "Condition": {"StringEquals": {"aws:RequestTag/openefs:csi-cluster": {{ $cluster }} }}},
      {"Effect": "Allow", "Resource": "*",
       "Action": ["elasticfilesystem:DescribeFileSystems", "elasticfilesystem:TagResource", "openefs:PutQuota",
                  "openefs:DescribeQuotas", "openefs:CreateSnapshot", "openefs:DescribeSnapshots", "openefs:DeleteSnapshot",
                  "openefs:HoldSnapshot", "openefs:ReleaseSnapshot", "openefs:CopyFileSystem", "openefs:DeleteUnusedFileSystem"],
       "Condition": {"StringEquals": {"aws:ResourceTag/openefs:csi-cluster": {{ $cluster }} }}}]}
  csi-node.json: |
    {"Version": "2012-10-17", "Statement": [
      {{- range .Values.csi.staticFileSystems }}
      {"Effect": "Allow", "Resource": "arn:aws:elasticfilesystem:*:*:file-system/{{ . }}", "Action": {{ $mount }} },
      {{- end }}
      {"Effect": "Allow", "Resource": "*", "Action": {{ $mount }},
       "Condition": {"StringEquals": {"aws:ResourceTag/openefs:csi-cluster": {{ $cluster }} }}}]}
{{- end }}
