{{- /* Takes (list $ RESOURCES PORT). Liveness depends on no other pod. */}}
{{- define "openefs.container" -}}
{{ include "openefs.image" (first .) }}
{{ include "openefs.unprivileged" . }}
resources: {{ get (first .).Values.resources (index . 1) | toJson }}
startupProbe: {httpGet: {path: /healthz, port: {{ last . }}}, periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 120}
livenessProbe: {httpGet: {path: /healthz, port: {{ last . }}}, periodSeconds: 20, timeoutSeconds: 10, failureThreshold: 6}
readinessProbe: {httpGet: {path: /readyz, port: {{ last . }}}, periodSeconds: 5, timeoutSeconds: 5}
{{- end }}

{{- /*
Takes (list $ DIRECTORY), a part of the state for a container that must not see the rest. A kubelet that runs in a
container cannot resolve a subPath of the node's directory, so that part is a volume of its own.
*/}}
{{- define "openefs.statePart" -}}
{{- if include "openefs.hasVolumes" (first .) -}}
- {name: state, subPath: {{ last . }}, mountPath: /var/lib/openefs/{{ last . }}}
{{- else -}}
- {name: state-{{ base (last .) }}, mountPath: /var/lib/openefs/{{ last . }}}
{{- end }}
{{- end }}

{{- define "openefs.storageRules" }}
{{- $name := include "openefs.name" . }}
- {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-cluster], verbs: [get, update]}
{{- if include "openefs.hasVolumes" . }}
{{- range until (include "openefs.pods" . | int) }}
- {apiGroups: [""], resources: [persistentvolumeclaims], resourceNames: [state-{{ $name }}-{{ . }}, data-{{ $name }}-{{ . }}], verbs: [get, patch]}
{{- end }}
{{- end }}
{{- end }}

{{- define "openefs.extraMounts" }}
{{- range .Values.extraVolumeMounts }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- if not .Values.external.api }}
{{- $name := include "openefs.name" . }}
{{- $disks := include "openefs.disks" . | fromJsonArray }}
{{- $keys := ternary (list "controller" "node") list .Values.csi.enabled }}
{{- $hasVolumes := include "openefs.hasVolumes" . }}
{{- $clusterRules := and $hasVolumes `- {apiGroups: [""], resources: [nodes], verbs: [get]}` }}
{{- $keyRules := printf `- {apiGroups: [""], resources: [secrets], resourceNames: [%s], verbs: [patch]}` (include "openefs.keyCopySecret" .) }}
{{- include "openefs.account" (dict "root" . "component" "storage" "rules" (include "openefs.storageRules" .) "clusterRules" $clusterRules "keyRules" $keyRules "annotations" (.Values.serviceAccount).annotations) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "openefs.metadata" (list . "" "storage") | nindent 2 }}
spec:
  replicas: {{ include "openefs.pods" . }}
  serviceName: {{ $name }}
  # No pod is ready without a quorum, so they start together. They are still updated in turn.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  selector:
    matchLabels: {{- include "openefs.selector" (list . "storage") | nindent 6 }}
  {{- if $hasVolumes }}
  # The set-up job creates the claims. Only a lost one returns from its template.
  volumeClaimTemplates:
    {{- $sizes := include "openefs.templateSizes" . | fromJson }}
    {{- range list "state" "data" }}
    - metadata: {name: {{ . }}, labels: {velero.io/exclude-from-backup: "true"}}
      spec:
        storageClassName: {{ include "openefs.volumeClass" $ }}
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ get $sizes . | quote }}}}
    {{- end }}
  {{- else }}
  # The set-up job creates their volumes, which tie each pod to its node.
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        storageClassName: ""
        accessModes: [ReadWriteOnce]
        selector:
          matchLabels: {app.kubernetes.io/name: openefs}
        resources: {requests: {storage: 1Gi}}
  {{- end }}
  template:
    metadata:
      labels: {{- merge (include "openefs.selector" (list . "storage") | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        kubectl.kubernetes.io/default-container: agent
        checksum/settings: {{ include "openefs.roleSettings" . | sha256sum | quote }}
        {{- range $key, $value := .Values.podAnnotations }}
        {{ quote $key }}: {{ quote $value }}
        {{- end }}
    spec:
      {{- include "openefs.podSpec" . | nindent 6 }}
      serviceAccountName: {{ $name }}-storage
      priorityClassName: {{ quote .Values.priorityClassName }}
      terminationGracePeriodSeconds: 60
      nodeSelector: {{ include "openefs.nodeSelector" . }}
      {{- if $hasVolumes }}
      {{- $own := dict "matchLabels" (include "openefs.selector" (list . "storage") | fromYaml) | toJson }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {{ $own }}}]
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, podAffinityTerm: {topologyKey: topology.kubernetes.io/zone, labelSelector: {{ $own }}}}
      {{- end }}
      initContainers:
        - name: prepare
          {{- include "openefs.image" . | nindent 10 }}
          command: [openefs, kubernetes, prepare-pod]
          args:
            - --pod=$(POD)
            - --mirror
            {{- if eq ($.Values.ipFamily | default "IPv4") "IPv6" }}
            - --ipv6
            {{- end }}
            {{- range $disks }}
            - --disk={{ .name }}
            {{- end }}
            {{- if $hasVolumes }}
            - --node=$(NODE)
            {{- end }}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          # It gives the host's directories to the user openefs, and then becomes that user.
          securityContext:
            runAsUser: 0
            runAsNonRoot: false
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL], add: [CHOWN, DAC_OVERRIDE, SETGID, SETUID]}
          resources: {{ toJson .Values.resources.agent }}
          volumeMounts:
            - {name: state, mountPath: /var/lib/openefs}
            - {name: config, mountPath: /etc/openefs}
            - {name: settings, mountPath: /run/openefs/settings, readOnly: true}
            - {name: root-key, mountPath: /run/openefs/keys, readOnly: true}
            {{- include "openefs.tokenMount" . | nindent 12 }}
            {{- range $disks }}
            - {name: {{ .volume }}, mountPath: /disks/{{ .name }}}
            {{- end }}
            {{- if .Values.indexDisk }}
            - {name: index, mountPath: /index}
            {{- end }}
      containers:
        - name: metadata
          {{- include "openefs.container" (list . "metadata" 9101) | nindent 10 }}
          command: [openefs, metadata, --config=/etc/openefs/metadata.yaml, --wait]
          ports: [{name: metadata, containerPort: 9101}]
          volumeMounts:
            - {name: state, mountPath: /var/lib/openefs}
            - {name: config, mountPath: /etc/openefs, readOnly: true}
            - {name: root-key, mountPath: /run/openefs/keys, readOnly: true}
            {{- range $disks }}
            - {name: {{ .volume }}, mountPath: /disks/{{ .name }}}  # for the mirror
            {{- end }}
            - {name: settings, mountPath: /run/openefs/settings, readOnly: true}
        {{- range $nth, $disk := $disks }}
        {{- $port := add 9102 (mul 10 $nth) }}
        # A dead disk must not keep the pod unready once others have its data, so the agent judges the disks.
        - name: disk{{ add1 $nth }}
          {{- include "openefs.image" $ | nindent 10 }}
          {{- include "openefs.unprivileged" $ | nindent 10 }}
          resources: {{ toJson $.Values.resources.datanode }}
          command: [openefs, datanode, --config=/etc/openefs/datanode-{{ .name }}.yaml, --wait, --retry]
          ports: [{name: disk{{ add1 $nth }}, containerPort: {{ $port }}}]
          volumeMounts:
            - {name: {{ .volume }}, mountPath: /disks/{{ .name }}}
            {{- if $.Values.indexDisk }}
            - {name: index, mountPath: /index}
            {{- end }}
            - {name: config, mountPath: /etc/openefs, readOnly: true}
            {{- include "openefs.statePart" (list $ "members") | nindent 12 }}
            {{- include "openefs.statePart" (list $ (print "config/certificates/datanode-" .name)) | nindent 12 }}
        {{- end }}
        - name: control
          {{- include "openefs.container" (list . "control" 9104) | nindent 10 }}
          command: [openefs, control, --config=/etc/openefs/control.yaml]
          env: {{ toJson .Values.extraEnv }}
          ports: [{name: control, containerPort: 9104}]
          volumeMounts:
            - {name: state, mountPath: /var/lib/openefs}
            - {name: config, mountPath: /etc/openefs, readOnly: true}
            - {name: root-key, mountPath: /run/openefs/keys, readOnly: true}
            - {name: settings, mountPath: /run/openefs/settings, readOnly: true}
            - {name: openefs-cluster, mountPath: /run/openefs/cluster, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- include "openefs.extraMounts" . | indent 12 }}
        - name: frontend
          {{- include "openefs.container" (list . "frontend" 9103) | nindent 10 }}
          command: [openefs, frontend, --config=/etc/openefs/frontend.yaml, --wait]
          env: {{ toJson .Values.extraEnv }}
          ports: [{name: frontend, containerPort: 9103}]
          volumeMounts:
            - {name: config, mountPath: /etc/openefs, readOnly: true}
            {{- include "openefs.statePart" (list $ "members") | nindent 12 }}
            {{- include "openefs.statePart" (list $ "config/certificates/frontend") | nindent 12 }}
            {{- include "openefs.extraMounts" . | indent 12 }}
        - name: agent
          {{- include "openefs.container" (list . "agent" 9100) | nindent 10 }}
          command: [openefs, kubernetes, agent]
          args:
            - --pod=$(POD)
            - --mirror
            {{- if eq ($.Values.ipFamily | default "IPv4") "IPv6" }}
            - --ipv6
            {{- end }}
            {{- range $disks }}
            - --disk={{ .name }}
            {{- end }}
            {{- range $keys }}
            - --access-key
            - csi-{{ . }}
            - /run/openefs/csi-{{ . }}/credentials
            - /run/openefs/settings/csi-{{ . }}.json
            {{- end }}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          volumeMounts:
            - {name: state, mountPath: /var/lib/openefs}
            - {name: config, mountPath: /etc/openefs}
            - {name: settings, mountPath: /run/openefs/settings, readOnly: true}
            - {name: root-key, mountPath: /run/openefs/keys, readOnly: true}
            - {name: {{ (first $disks).volume }}, mountPath: /disks/{{ (first $disks).name }}}  # for `cluster recover`
            - {name: openefs-cluster, mountPath: /run/openefs/cluster, readOnly: true}
            - {name: openefs-recovery-key, mountPath: /run/openefs/recovery-key, readOnly: true}
            - {name: openefs-bucket-key, mountPath: /run/openefs/bucket-key, readOnly: true}
            - {name: openefs-cold-bucket-key, mountPath: /run/openefs/cold-bucket-key, readOnly: true}
            {{- include "openefs.tokenMount" . | nindent 12 }}
            - {name: tmp, mountPath: /tmp}
            {{- range $keys }}
            - {name: csi-{{ . }}, mountPath: /run/openefs/csi-{{ . }}, readOnly: true}
            {{- end }}
            {{- include "openefs.extraMounts" . | indent 12 }}
      volumes:
        - {name: config, emptyDir: {medium: Memory}}
        - {name: tmp, emptyDir: {}}
        - {name: settings, configMap: {name: {{ $name }}-settings}}
        - {name: root-key, secret: {secretName: {{ include "openefs.rootKeySecret" . | quote }}, defaultMode: 288}}  # 0440
        - {name: openefs-cluster, configMap: {name: {{ $name }}-cluster, optional: true}}
        - {name: openefs-recovery-key, secret: {secretName: {{ include "openefs.recoveryKeySecret" . | quote }}, defaultMode: 288, optional: true}}
        - {name: openefs-bucket-key, secret: {secretName: {{ include "openefs.bucketKeySecret" . | quote }}, defaultMode: 288, optional: true}}
        - {name: openefs-cold-bucket-key, secret: {secretName: {{ include "openefs.coldBucketKeySecret" . | quote }}, defaultMode: 288, optional: true}}
        {{- include "openefs.tokenVolume" . | nindent 8 }}
        {{- range $keys }}
        - {name: csi-{{ . }}, secret: {secretName: {{ include "openefs.csiSecret" (list $ .) | quote }}, defaultMode: 288}}
        {{- end }}
        {{- if not $hasVolumes }}
        {{- include "openefs.diskVolumes" . | trim | nindent 8 }}
        {{- $parts := list "members" "config/certificates/frontend" }}
        {{- range $disks }}{{ $parts = append $parts (print "config/certificates/datanode-" .name) }}{{ end }}
        # Without a type, kubelet does not look for them before `prepare` has made them.
        {{- range $parts }}
        - {name: state-{{ base . }}, hostPath: {path: {{ print $.Values.hostPath "/state/" . | quote }}}}
        {{- end }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
{{- if ne (include "openefs.pods" .) "1" }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "openefs.metadata" (list . "" "storage") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "openefs.selector" (list . "storage") | nindent 6 }}
{{- end }}
{{- end }}
