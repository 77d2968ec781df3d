{{- /* Keys and volumes must outlive the release, and a template would make new keys whenever it is rendered. */}}
{{- define "openefs.setUpRules" }}
{{- $secrets := list (include "openefs.rootKeySecret" .) (include "openefs.csiSecret" (list . "controller")) (include "openefs.csiSecret" (list . "node")) (include "openefs.recoveryKeySecret" .) (include "openefs.bucketKeySecret" .) (include "openefs.coldBucketKeySecret" .) }}
- {apiGroups: [""], resources: [secrets, configmaps], verbs: [create]}
- {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson $secrets }}, verbs: [get]}
- {apiGroups: [""], resources: [configmaps], resourceNames: [{{ include "openefs.name" . }}-cluster], verbs: [get, update]}
- {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ include "openefs.name" . }}], verbs: [get{{ if include "openefs.hasVolumes" . }}, delete{{ end }}]}
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get{{ if include "openefs.hasVolumes" . }}, create, patch{{ end }}]}
{{- end }}

{{- define "openefs.setUpKeyRules" }}
- {apiGroups: [""], resources: [secrets], verbs: [create]}
- {apiGroups: [""], resources: [secrets], resourceNames: [{{ include "openefs.keyCopySecret" . }}], verbs: [get, patch]}
{{- end }}

{{- define "openefs.setUpClusterRules" }}
{{- if include "openefs.hasVolumes" . }}
- {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, patch]}
- {apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [get, create]}
- {apiGroups: [storage.k8s.io], resources: [storageclasses], resourceNames: [{{ include "openefs.volumeClass" . }}], verbs: [delete]}
{{- else }}
{{- $volumes := list }}
{{- range until (include "openefs.pods" . | add1 | int) }}
{{- $volumes = append $volumes (print (include "openefs.name" $) "-" . "." $.Release.Namespace) }}
{{- end }}
- {apiGroups: [""], resources: [nodes], verbs: [get]}
- {apiGroups: [""], resources: [persistentvolumes], verbs: [create, list]}
- {apiGroups: [""], resources: [persistentvolumes], resourceNames: {{ toJson $volumes }}, verbs: [get, update]}
{{- end }}
{{- end }}

{{- define "openefs.listedNodes" -}}
nodeAffinity:
  preferredDuringSchedulingIgnoredDuringExecution:
    {{- range .Values.nodes }}
    - {weight: 100, preference: {matchFields: [{key: metadata.name, operator: In, values: [{{ quote .name }}]}]}}
    {{- end }}
{{- end }}

{{- if not .Values.external.api }}
{{- $args := list (print "--name=" (include "openefs.name" .)) "--own-node=$(NODE)" (print "--path=" .Values.hostPath "/state") (print "--root-key-secret=" (include "openefs.rootKeySecret" .)) }}
{{- if .Values.rootKey.generate }}{{ $args = append $args "--generate-root-key" }}{{ end }}
{{- with include "openefs.keyCopyNamespace" . }}{{ $args = append $args (print "--key-copy-namespace=" .) }}{{ end }}
{{- range .Values.nodes }}
{{- $args = append $args (print "--node=" (list .name .zone | compact | join "=")) }}
{{- end }}
{{- if .Values.csi.enabled }}
{{- range list "controller" "node" }}
{{- $args = append $args (print "--access-key-secret=" (include "openefs.csiSecret" (list $ .))) }}
{{- end }}
{{- end }}
{{- range $file, $keys := include "openefs.roleSettings" . | fromYaml }}
{{- $args = concat $args (list "--settings" (trimSuffix ".yaml" $file) (fromYaml $keys | toJson)) }}
{{- end }}

{{- with .Values.backups }}
{{- if or .store .attach }}
{{- $args = append $args (print "--recovery-key-secret=" (include "openefs.recoveryKeySecret" $)) }}
{{- if not .attach }}{{ $args = append $args "--generate-recovery-key" }}{{ end }}
{{- if and (contains "s3://" (print .store .attach)) (ne (.credentials | default "secret") "role") }}
{{- $args = append $args (print "--bucket-key-secret=" (include "openefs.bucketKeySecret" $)) }}
{{- end }}
{{- end }}
{{- end }}

{{- with .Values.coldBucket }}
{{- if and .url (not .drain) (or .readProfile (ne (.credentials | default "secret") "role")) }}
{{- $args = append $args (print "--bucket-key-secret=" (include "openefs.coldBucketKeySecret" $)) }}
{{- end }}
{{- end }}

{{- $volumes := list (dict "name" "tmp" "emptyDir" (dict "medium" "Memory")) }}
{{- $affinity := "" }}
{{- if include "openefs.hasVolumes" . }}
{{- with .Values.volumes }}
{{- $args = concat $args (list (print "--storage-class=" .storageClass) (print "--pods=" (include "openefs.pods" $)) (print "--state-size=" .state) (print "--data-size=" .data)) }}
{{- end }}
{{- range $claim, $size := include "openefs.templateSizes" . | fromJson }}{{ $args = concat $args (list "--template-size" $claim $size) }}{{ end }}
{{- else }}
{{- range include "openefs.disks" . | fromJsonArray }}{{ $args = concat $args (list "--disk" .name .path) }}{{ end }}
{{- /* Before it makes a root key, the job looks for an earlier installation on one of the nodes. */}}
{{- if not (lookup "v1" "ConfigMap" .Release.Namespace (print (include "openefs.name" .) "-cluster")) }}
{{- $args = append $args "--own-state=/earlier" }}
{{- $volumes = append $volumes (dict "name" "earlier" "hostPath" (dict "path" (print .Values.hostPath "/state") "type" "DirectoryOrCreate")) }}
{{- if .Values.nodes }}{{ $affinity = include "openefs.listedNodes" . }}{{ end }}
{{- end }}
{{- end }}
{{- $job := dict "root" . "command" "set-up" "volumes" $volumes "affinity" $affinity "rules" (include "openefs.setUpRules" .) "clusterRules" (include "openefs.setUpClusterRules" .) "keyRules" (include "openefs.setUpKeyRules" .) }}
{{- if include "openefs.hasVolumes" . }}
{{- include "openefs.hook" (merge (dict "component" "set-up" "hook" "pre-install,pre-upgrade" "args" $args) $job) }}
{{- /* A rollback brings the sizes from before an enlargement, and nobody can correct them. */}}
{{ include "openefs.hook" (merge (dict "component" "roll-back" "hook" "pre-rollback" "args" (append $args "--keep-larger")) $job) }}
{{- else }}
{{- include "openefs.hook" (merge (dict "component" "set-up" "hook" "pre-install,pre-upgrade,pre-rollback" "args" $args) $job) }}
{{- end }}
{{- end }}
