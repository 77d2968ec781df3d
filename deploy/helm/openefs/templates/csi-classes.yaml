{{- if .Values.csi.enabled }}
{{- $labels := include "openefs.labels" (list . "csi-controller") }}
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: {{ quote .Values.csi.driverName }}
  labels: {{- $labels | nindent 4 }}
spec:
  attachRequired: false
  podInfoOnMount: false
  fsGroupPolicy: File
  volumeLifecycleModes: [Persistent]
{{- range $name, $class := .Values.storageClasses }}
{{- if kindIs "map" $class }}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {{ quote $name }}
  labels: {{- $labels | nindent 4 }}
  {{- if $class.default }}
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
  {{- end }}
provisioner: {{ quote $.Values.csi.driverName }}
allowVolumeExpansion: true
reclaimPolicy: {{ $class.reclaimPolicy | default "Delete" }}
{{- with $class.mountOptions }}
mountOptions: {{ toJson . }}
{{- end }}
{{- with $class.parameters }}
parameters:
  {{- range $key, $value := . }}
  {{ quote $key }}: {{ quote $value }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if include "openefs.snapshots" . }}
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata:
  name: {{ include "openefs.name" . }}
  labels: {{- $labels | nindent 4 }}
  # Each driver has its own default.
  annotations: {snapshot.storage.kubernetes.io/is-default-class: "true"}
driver: {{ quote .Values.csi.driverName }}
deletionPolicy: Delete
{{- end }}
{{- end }}
