{{- /* Keys and volumes must outlive the release, and a template would make new keys whenever it is rendered. */}}
{{- define "openefs.setUpRules" }}
{{- $secrets := list (include "openefs.rootKeySecret" .) (include "openefs.csiSecret" (list . "controller")) (include "openefs.csiSecret" (list . "node")) }}
- {apiGroups: [""], resources: [secrets, configmaps], verbs: [create]}
- {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson $secrets }}, verbs: [get]}
- {apiGroups: [""], resources: [configmaps], resourceNames: [{{ include "openefs.name" . }}-cluster], verbs: [get, update]}
{{- end }}

{{- define "openefs.setUpClusterRules" }}
{{- $volumes := list }}
{{- range until (include "openefs.pods" . | add1 | int) }}
{{- $volumes = append $volumes (print (include "openefs.name" $) "-" . "." $.Release.Namespace) }}
{{- end }}
- {apiGroups: [""], resources: [nodes], verbs: [get]}
- {apiGroups: [""], resources: [persistentvolumes], verbs: [create]}
- {apiGroups: [""], resources: [persistentvolumes], resourceNames: {{ toJson $volumes }}, verbs: [get, update]}
{{- end }}

{{- if not .Values.external.api }}
{{- $args := list (print "--name=" (include "openefs.name" .)) "--own-node=$(NODE)" (print "--path=" .Values.hostPath "/state") (print "--root-key-secret=" (include "openefs.rootKeySecret" .)) }}
{{- if .Values.rootKey.generate }}{{ $args = append $args "--generate-root-key" }}{{ end }}
{{- range .Values.nodes }}
{{- $args = append $args (print "--node=" (list .name .zone | compact | join "=")) }}
{{- end }}
{{- if .Values.csi.enabled }}
{{- range list "controller" "node" }}
{{- $args = append $args (print "--access-key-secret=" (include "openefs.csiSecret" (list $ .))) }}
{{- end }}
{{- end }}
{{- include "openefs.hook" (dict "root" . "component" "set-up" "hook" "pre-install,pre-upgrade,pre-rollback" "args" $args "rules" (include "openefs.setUpRules" .) "clusterRules" (include "openefs.setUpClusterRules" .)) }}
{{- end }}
