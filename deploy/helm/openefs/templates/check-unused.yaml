{{- $rules := `- {apiGroups: [""], resources: [persistentvolumes, pods], verbs: [list]}` }}
{{- if .Values.csi.enabled }}
{{- include "openefs.hook" (dict "root" . "component" "check-unused" "hook" "pre-delete" "args" (list (print "--driver-name=" .Values.csi.driverName)) "clusterRules" $rules) }}
{{- end }}

{{- /* An upgrade can take the driver from all nodes, or from some. */}}
{{- with $present := lookup "apps/v1" "DaemonSet" .Release.Namespace (print (include "openefs.name" .) "-csi-node") }}
{{- $selector := merge (dict "kubernetes.io/os" "linux") $.Values.csi.node.nodeSelector }}
{{- $leaving := list }}
{{- if and $.Values.csi.enabled (ne (toJson $selector) (toJson $present.spec.template.spec.nodeSelector)) }}
{{- range $node := (lookup "v1" "Node" "" "").items }}
{{- if ne (toJson $node.metadata.labels) (mergeOverwrite (deepCopy $node.metadata.labels) $selector | toJson) }}
{{- $leaving = append $leaving (print "--node=" $node.metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
{{- $leavesAll := or (not $.Values.csi.enabled) (ne (include "openefs.flagOf" (list $present "--kubelet-dir")) $.Values.csi.node.kubeletDir) }}
{{- if $leavesAll }}{{ $leaving = list }}{{ end }}
{{- if or $leaving $leavesAll }}
{{- $args := prepend $leaving (print "--driver-name=" (include "openefs.flagOf" (list $present "--driver-name"))) }}
{{- include "openefs.hook" (dict "root" $ "component" "check-nodes" "command" "check-unused" "hook" "pre-upgrade" "args" $args "clusterRules" $rules) }}
{{- end }}
{{- end }}
