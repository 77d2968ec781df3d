{{- if .Values.csi.enabled }}
{{- $rules := `- {apiGroups: [""], resources: [persistentvolumes, pods], verbs: [list]}` }}
{{- include "openefs.hook" (dict "root" . "component" "check-unused" "hook" "pre-delete" "args" (list (print "--driver-name=" .Values.csi.driverName)) "clusterRules" $rules) }}
{{- end }}
