{{- /* Takes (list $ "controller") or (list $ "node"). */}}
{{- define "openefs.csiAccessVolume" -}}
- name: access
  projected:
    defaultMode: 288  # 0440
    sources:
      - secret: {name: {{ include "openefs.csiSecret" . | quote }}}
      - configMap:
          name: {{ include "openefs.name" (first .) }}-{{ if (first .).Values.external.api }}ca{{ else }}cluster{{ end }}
          items: [{key: ca.pem, path: ca.pem}]
{{- end }}

{{- define "openefs.sidecarRules" }}
- {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, update]}
- {apiGroups: [""], resources: [persistentvolumeclaims/status], verbs: [patch]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
- {apiGroups: [storage.k8s.io], resources: [storageclasses, volumeattributesclasses], verbs: [get, list, watch]}
{{- if include "openefs.snapshots" . }}
- {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotclasses], verbs: [get, list, watch]}
- {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshots], verbs: [get, list, watch, update]}
- {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotcontents], verbs: [get, list, watch, update, patch]}
- {apiGroups: [snapshot.storage.k8s.io], resources: [volumesnapshotcontents/status], verbs: [update, patch]}
{{- end }}
{{- end }}

{{- if .Values.csi.enabled }}
{{- $name := include "openefs.name" . }}
{{- $csi := .Values.csi }}
{{- $sidecars := dict "provisioner" (list "--extra-create-metadata" "--retry-interval-max=30s") "resizer" (list "--handle-volume-inuse-error=false") }}
{{- if include "openefs.snapshots" . }}{{ $_ := set $sidecars "snapshotter" (list "--retry-interval-max=30s") }}{{ end }}
{{- $leases := `- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}` }}
{{- include "openefs.account" (dict "root" . "component" "csi-controller" "rules" $leases "clusterRules" (include "openefs.sidecarRules" .)) }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "openefs.metadata" (list . "-csi-controller" "csi-controller") | nindent 2 }}
spec:
  replicas: {{ $csi.controller.replicas | default (or (ne (include "openefs.pods" .) "1") (not (empty .Values.external.api)) | ternary 2 1) }}
  selector:
    matchLabels: {{- include "openefs.selector" (list . "csi-controller") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "openefs.selector" (list . "csi-controller") | nindent 8 }}
    spec:
      {{- include "openefs.podSpec" . | nindent 6 }}
      serviceAccountName: {{ $name }}-csi-controller
      priorityClassName: {{ quote .Values.priorityClassName }}
      nodeSelector: {{ merge (dict "kubernetes.io/os" "linux") $csi.controller.nodeSelector | toJson }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "openefs.selector" (list . "csi-controller") | nindent 14 }}
      containers:
        - name: driver
          {{- include "openefs.image" . | nindent 10 }}
          {{- include "openefs.unprivileged" . | nindent 10 }}
          command: [openefs, csi, controller]
          args:
            - --endpoint=/csi/csi.sock
            - --driver-name={{ $csi.driverName }}
            - --cluster-name={{ include "openefs.csiCluster" . }}
            - --ca=/run/openefs/ca.pem
            - --credentials=/run/openefs/credentials
            {{- range .Values.external.api }}
            - {{ print "--api=" . | quote }}
            {{- else }}
            {{- /* A pod that is not ready may serve all the same. */}}
            {{- range until (include "openefs.pods" $ | int) }}
            - --api=https://{{ $name }}-{{ . }}.{{ $.Release.Namespace }}.svc:2999
            {{- end }}
            {{- end }}
          resources: {{ toJson $csi.controller.resources }}
          volumeMounts:
            - {name: socket, mountPath: /csi}
            - {name: access, mountPath: /run/openefs, readOnly: true}
        {{- range $sidecar, $flags := $sidecars }}
        - name: {{ $sidecar }}
          image: {{ get $csi.sidecars $sidecar | quote }}
          {{- include "openefs.unprivileged" $ | nindent 10 }}
          args: {{ concat (list "--csi-address=/csi/csi.sock" "--leader-election" "--timeout=60s") $flags | toJson }}
          resources: {{ toJson $csi.sidecars.resources }}
          volumeMounts:
            - {name: socket, mountPath: /csi}
            {{- include "openefs.tokenMount" $ | nindent 12 }}
        {{- end }}
      volumes:
        - {name: socket, emptyDir: {}}
        {{- include "openefs.csiAccessVolume" (list . "controller") | nindent 8 }}
        {{- include "openefs.tokenVolume" . | nindent 8 }}
{{- with .Values.external.ca }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "openefs.metadata" (list $ "-ca" "csi-controller") | nindent 2 }}
data:
  ca.pem: {{ quote . }}
{{- end }}
{{- end }}
