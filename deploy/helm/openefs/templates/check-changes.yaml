{{- /*
Changes that would cut clients off, judged by the objects that run now. An upgrade without the values file makes many of
them. The set-up job guards the data, also where the chart is rendered without a cluster. This file makes no object.
*/}}

{{- /* Takes (list WORKLOAD FLAG). The value of that flag of the first container. */}}
{{- define "openefs.flagOf" }}
{{- range (first (first .).spec.template.spec.containers).args }}
{{- if hasPrefix (print (last $) "=") . }}{{ trimPrefix (print (last $) "=") . }}{{ end }}
{{- end }}
{{- end }}

{{- /* Takes (list WORKLOAD VOLUME). The name of that volume's Secret. */}}
{{- define "openefs.secretOf" }}
{{- range (first .).spec.template.spec.volumes }}
{{- if eq .name (last $) }}{{ if .secret }}{{ .secret.secretName }}{{ else }}{{ (first .projected.sources).secret.name }}{{ end }}{{ end }}
{{- end }}
{{- end }}

{{- $name := include "openefs.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $keep := "Pass all of the release's values, or --reuse-values" }}
{{- $storage := lookup "apps/v1" "StatefulSet" $namespace $name }}
{{- $controller := lookup "apps/v1" "Deployment" $namespace (print $name "-csi-controller") }}
{{- $nodes := lookup "apps/v1" "DaemonSet" $namespace (print $name "-csi-node") }}
{{- $settings := (lookup "v1" "ConfigMap" $namespace (print $name "-settings")).data | default dict }}

{{- if and $settings .Values.external.api }}
{{- fail "external: this release stores its own data. Install another release for the external cluster" }}
{{- else if and (lookup "v1" "ConfigMap" $namespace (print $name "-ca")) (not $settings) $nodes (not .Values.external.api) }}
{{- fail (print "external is missing, but this release uses an openefs outside Kubernetes. " $keep) }}
{{- end }}

{{- /* The set-up job asks the pods too, which it cannot do once the first root key is gone. */}}
{{- if and (dig "status" "replicas" 0 $storage) (semverCompare "<0.3.0" (dig "metadata" "labels" "app.kubernetes.io/version" "0.3.0" $storage)) }}
{{- fail "the pods run a release before 0.3.0, from which there is no rolling upgrade. Stop them first (docs/operators/kubernetes.md)" }}
{{- end }}

{{- /* Growth cannot be undone, and a pod without a node would block every drain. */}}
{{- if and $storage (include "openefs.hasVolumes" .) (lt (int $storage.spec.replicas) (include "openefs.pods" . | int)) }}
{{- $selector := include "openefs.nodeSelector" . | fromJson }}
{{- $usable := 0 }}
{{- range (lookup "v1" "Node" "" "").items }}
{{- if eq (toJson .metadata.labels) (mergeOverwrite (deepCopy .metadata.labels) $selector | toJson) }}{{ $usable = add1 $usable }}{{ end }}
{{- end }}
{{- if lt $usable 3 }}
{{- fail (print "volumes.pods: three pods need three nodes, and there are " $usable " for them. Add nodes first") }}
{{- end }}
{{- end }}

{{- /* By value: what it is, and what it would be. */}}
{{- $lasting := dict }}
{{- if $storage }}
{{- $_ := set $lasting "rootKey.secretName" (list (include "openefs.secretOf" (list $storage "root-key")) (include "openefs.rootKeySecret" .)) }}
{{- end }}
{{- if $settings }}
{{- $_ := set $lasting "region" (list (get $settings "control.yaml" | fromYaml).region .Values.region) }}
{{- end }}
{{- if and $controller $nodes .Values.csi.enabled }}
{{- $_ := set $lasting "csi.driverName" (list (include "openefs.flagOf" (list $controller "--driver-name")) .Values.csi.driverName) }}
{{- $_ := set $lasting "csi.clusterName" (list (include "openefs.flagOf" (list $controller "--cluster-name")) (include "openefs.csiCluster" .)) }}
{{- if $storage }}
{{- $_ := set $lasting "csi.node.secretName" (list (include "openefs.secretOf" (list $nodes "access")) (include "openefs.csiSecret" (list . "node"))) }}
{{- end }}
{{- end }}
{{- range $value, $both := $lasting }}
{{- if ne (first $both) (last $both) }}
{{- fail (print $value ": is " (first $both) ", and cannot become " (last $both) " while the release is installed. " $keep) }}
{{- end }}
{{- end }}

{{- range $role := list "frontend" "control" }}
{{- if and (get $settings (print $role ".yaml") | fromYaml).kms (not (dig $role "kms" "" $.Values.config)) }}
{{- fail (print "config." $role ".kms is missing, but file systems may have their keys there. " $keep) }}
{{- end }}
{{- end }}

{{- $dropped := regexFindAll "fs-[0-9a-f]+" (get $settings "csi-node.json") -1 }}
{{- range .Values.csi.staticFileSystems }}{{ $dropped = without $dropped . }}{{ end }}
{{- if $dropped }}
{{- range (lookup "v1" "PersistentVolume" "" "").items }}
{{- $id := dig "spec" "csi" "volumeHandle" "" . | regexFind "^fs-[0-9a-f]+" }}
{{- if and (has $id $dropped) (eq .status.phase "Bound") (eq .spec.csi.driver $.Values.csi.driverName) }}
{{- fail (print "csi.staticFileSystems lacks " $id ", which the volume " .metadata.name " uses. " $keep) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Kubernetes would refuse this too, but halfway through the upgrade. */}}
{{- range $class, $wanted := ternary .Values.storageClasses dict (and .Values.csi.enabled .Release.IsUpgrade) }}
{{- $present := lookup "storage.k8s.io/v1" "StorageClass" "" $class }}
{{- if and (kindIs "map" $wanted) $present (eq $present.provisioner $.Values.csi.driverName) }}
{{- $parameters := dict }}
{{- range $key, $value := $wanted.parameters }}{{ $_ := set $parameters $key (toString $value) }}{{ end }}
{{- if or (ne (toJson $parameters) (toJson ($present.parameters | default dict))) (ne $present.reclaimPolicy ($wanted.reclaimPolicy | default "Delete")) }}
{{- fail (print "storageClasses." $class ": its parameters or reclaimPolicy would change. " $keep ". To change them for new volumes, first run: kubectl delete storageclass " $class) }}
{{- end }}
{{- end }}
{{- end }}
