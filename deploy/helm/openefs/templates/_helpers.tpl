{{/* Pods reach each other as NAME-ORDINAL, so a reinstallation must keep this name. */}}
{{- define "openefs.name" -}}
{{- if contains "openefs" .Release.Name }}{{ .Release.Name }}{{ else }}{{ .Release.Name }}-openefs{{ end -}}
{{- end }}

{{/* For objects without a namespace. */}}
{{- define "openefs.globalName" -}}
{{ include "openefs.name" . }}.{{ .Release.Namespace }}
{{- end }}

{{/* Takes (list $ COMPONENT), as does openefs.labels. */}}
{{- define "openefs.selector" -}}
app.kubernetes.io/name: openefs
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "openefs.labels" -}}
{{ include "openefs.selector" . }}
app.kubernetes.io/version: {{ (first .).Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ (first .).Release.Service }}
{{- end }}

{{/* Takes (list $ SUFFIX COMPONENT). */}}
{{- define "openefs.metadata" -}}
name: {{ include "openefs.name" (first .) }}{{ index . 1 }}
namespace: {{ (first .).Release.Namespace | quote }}
labels: {{- include "openefs.labels" (list (first .) (last .)) | nindent 2 }}
{{- end }}

{{/*
Empty: the data is in the nodes' directories. An upgrade with --reuse-values lacks the values that release 0.2.0 did not
have, so templates must not rely on their defaults in values.yaml.
*/}}
{{- define "openefs.hasVolumes" -}}
{{ if (.Values.volumes).storageClass }}true{{ end }}
{{- end }}

{{- define "openefs.volumeClass" -}}
{{ include "openefs.name" . }}-volumes.{{ .Release.Namespace }}
{{- end }}

{{- define "openefs.pods" -}}
{{ max 1 (len .Values.nodes) ((.Values.volumes).pods | default 1) }}
{{- end }}

{{- define "openefs.nodeSelector" -}}
{{ merge (dict "kubernetes.io/os" "linux") (.Values.nodeSelector | default dict) | toJson }}
{{- end }}

{{/* A disk's name follows from its path, so that others can be added and removed. */}}
{{- define "openefs.disks" -}}
{{- $disks := list }}
{{- range .Values.disks | default (list (print .Values.hostPath "/disk")) }}
{{- $name := sha256sum . | trunc 8 }}
{{- $disks = append $disks (dict "path" . "name" $name "volume" (print "disk-" $name)) }}
{{- end }}
{{- if include "openefs.hasVolumes" . }}{{ $disks = list (dict "name" "data" "volume" "data") }}{{ end }}
{{- toJson $disks }}
{{- end }}

{{/* The nodes' directories for data and indexes. */}}
{{- define "openefs.diskVolumes" -}}
{{- range append (include "openefs.disks" . | fromJsonArray) (dict "volume" "index" "path" .Values.indexDisk) }}
{{- if .path }}
- name: {{ .volume }}
  hostPath:
    path: {{ quote .path }}
    type: {{ hasPrefix (print $.Values.hostPath "/") .path | ternary "DirectoryOrCreate" "Directory" }}
{{- end }}
{{- end }}
{{- end }}

{{- define "openefs.recoveryKeySecret" -}}
{{ (.Values.backups).recoveryKeySecretName | default (print (include "openefs.name" .) "-recovery-key") }}
{{- end }}

{{- define "openefs.bucketKeySecret" -}}
{{ (.Values.backups).secretName | default (print (include "openefs.name" .) "-bucket-key") }}
{{- end }}

{{- define "openefs.coldBucketKeySecret" -}}
{{ (.Values.coldBucket).secretName | default (print (include "openefs.name" .) "-cold-bucket-key") }}
{{- end }}

{{- define "openefs.rootKeySecret" -}}
{{ .Values.rootKey.secretName | default (print (include "openefs.name" .) "-root-key") }}
{{- end }}

{{/* Empty: the keys have no copy. */}}
{{- define "openefs.keyCopyNamespace" -}}
{{ dig "copyNamespace" "kube-system" .Values.rootKey }}
{{- end }}

{{- define "openefs.keyCopySecret" -}}
{{ include "openefs.name" . }}-keys.{{ .Release.Namespace }}
{{- end }}

{{/*
The sizes of the claim templates, by name. Other sizes make the set-up job replace the StatefulSet. The job of release
0.3.0 cannot do that for a rollback, so they stay as they are while the image changes or an upgrade is held.
*/}}
{{- define "openefs.templateSizes" -}}
{{- $sizes := pick .Values.volumes "state" "data" }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "openefs.name" .) }}
{{- if or $.Values.holdUpgrade (ne (first .spec.template.spec.containers).image (include "openefs.image" $ | fromYaml).image) }}
{{- range .spec.volumeClaimTemplates }}{{ $_ := set $sizes .metadata.name .spec.resources.requests.storage }}{{ end }}
{{- end }}
{{- end }}
{{- toJson $sizes }}
{{- end }}

{{/* Takes (list $ "controller") or (list $ "node"). */}}
{{- define "openefs.csiSecret" -}}
{{ (get (first .).Values.csi (last .)).secretName | default (print (include "openefs.name" (first .)) "-csi-" (last .)) }}
{{- end }}

{{- define "openefs.csiCluster" -}}
{{ .Values.csi.clusterName | default "kubernetes" }}
{{- end }}

{{/* Empty: no snapshots. */}}
{{- define "openefs.snapshots" -}}
{{- $wanted := toString .Values.csi.snapshots }}
{{- if or (eq $wanted "true") (and (eq $wanted "auto") (.Capabilities.APIVersions.Has "snapshot.storage.k8s.io/v1")) }}true{{ end }}
{{- end }}

{{- define "openefs.image" -}}
image: {{ print .Values.image.repository ":" (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{- define "openefs.unprivileged" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* What all pods but the driver's node service share. */}}
{{- define "openefs.podSpec" -}}
automountServiceAccountToken: false
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
{{- /* Volumes can fill the node's own disk, and only these pods can free that space. */}}
tolerations: {{ append .Values.tolerations (dict "key" "node.kubernetes.io/disk-pressure" "operator" "Exists") | toJson }}
securityContext:
  runAsNonRoot: true
  runAsUser: 2049
  runAsGroup: 2049
  fsGroup: 2049
  {{- /* Otherwise kubelet visits every file of a block volume at each start, and opens keys to the group. */}}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* Only the containers that call Kubernetes mount the service account's token. */}}
{{- define "openefs.tokenVolume" -}}
- name: token
  projected:
    sources:
      - serviceAccountToken: {path: token}
      - configMap: {name: kube-root-ca.crt}
      - downwardAPI:
          items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
{{- end }}

{{- define "openefs.tokenMount" -}}
- {name: token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
{{- end }}

{{/*
A service account with its rights. Takes a dict: root, component, rules (in the namespace), clusterRules and keyRules
(in the namespace of the keys' copy) as YAML, and annotations.
*/}}
{{- define "openefs.account" -}}
{{- $account := print (include "openefs.name" .root) "-" .component }}
{{- $metadata := include "openefs.metadata" (list .root (print "-" .component) .component) | fromYaml }}
{{- with .annotations }}{{ $_ := set $metadata "annotations" . }}{{ end }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- toYaml $metadata | nindent 2 }}
automountServiceAccountToken: false
{{- $global := set (omit $metadata "namespace") "name" (print (include "openefs.globalName" .root) "-" .component) }}
{{- $roles := list (list "ClusterRole" $global .clusterRules) (list "Role" $metadata .rules) }}
{{- with include "openefs.keyCopyNamespace" .root }}
{{- $roles = append $roles (list "Role" (merge (dict "namespace" .) $global) $.keyRules) }}
{{- end }}
{{- range $roles }}
{{- $kind := first . }}
{{- $own := index . 1 }}
{{- $rules := last . }}
{{- if $rules }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata: {{- toYaml $own | nindent 2 }}
rules: {{- $rules | trim | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata: {{- toYaml $own | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ $own.name }}}
subjects: [{kind: ServiceAccount, name: {{ $account }}, namespace: {{ $.root.Release.Namespace | quote }}}]
{{- end }}
{{- end }}
{{- end }}

{{/*
A hook's job, whose rights end with it. Takes the dict of openefs.account, with hook and args, and optionally command,
affinity, and volumes that are mounted at /NAME.
*/}}
{{- define "openefs.hook" -}}
{{- $annotations := dict "helm.sh/hook" .hook "helm.sh/hook-weight" "-1" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- include "openefs.account" (set . "annotations" $annotations) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "openefs.metadata" (list .root (print "-" .component) .component) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ .hook }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "openefs.labels" (list .root .component) | nindent 8 }}
    spec:
      {{- include "openefs.podSpec" .root | nindent 6 }}
      serviceAccountName: {{ include "openefs.name" .root }}-{{ .component }}
      priorityClassName: {{ quote .root.Values.priorityClassName }}
      restartPolicy: Never
      nodeSelector: {{ include "openefs.nodeSelector" .root }}
      {{- with .affinity }}
      affinity: {{- nindent 8 . }}
      {{- end }}
      containers:
        - name: {{ .component }}
          {{- include "openefs.image" .root | nindent 10 }}
          {{- include "openefs.unprivileged" . | nindent 10 }}
          command: [openefs, kubernetes, {{ .command | default .component }}]
          args: {{- toYaml .args | nindent 12 }}
          env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
          resources: {{ toJson .root.Values.resources.agent }}
          volumeMounts:
            {{- include "openefs.tokenMount" . | nindent 12 }}
            {{- range .volumes }}
            - {name: {{ .name }}, mountPath: /{{ .name }}, readOnly: {{ hasKey . "hostPath" }}}
            {{- end }}
      volumes:
        {{- include "openefs.tokenVolume" . | nindent 8 }}
        {{- range .volumes }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
