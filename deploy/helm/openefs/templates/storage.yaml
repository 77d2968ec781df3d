{{- /* Takes (list $ RESOURCES PORT). Liveness depends on no other pod. */}}
{{- define "openefs.container" -}}
{{ include "openefs.image" (first .) }}
{{ include "openefs.unprivileged" . }}
resources: {{ get (first .).Values.resources (index . 1) | toJson }}
startupProbe: {httpGet: {path: /healthz, port: {{ last . }}}, periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 120}
livenessProbe: {httpGet: {path: /healthz, port: {{ last . }}}, periodSeconds: 20, timeoutSeconds: 10, failureThreshold: 6}
readinessProbe: {httpGet: {path: /readyz, port: {{ last . }}}, periodSeconds: 5, timeoutSeconds: 5}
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
{{- $rules := printf `- {apiGroups: [""], resources: [configmaps], resourceNames: [%s-cluster], verbs: [get, update]}` $name }}
{{- include "openefs.account" (dict "root" . "component" "storage" "rules" $rules) }}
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
  # The set-up job creates their volumes, which tie each pod to its node.
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        storageClassName: ""
        accessModes: [ReadWriteOnce]
        selector:
          matchLabels: {app.kubernetes.io/name: openefs}
        resources: {requests: {storage: 1Gi}}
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
      initContainers:
        - name: prepare
          {{- include "openefs.image" . | nindent 10 }}
          command: [openefs, kubernetes, prepare-pod]
          args:
            - --pod=$(POD)
            {{- range $disks }}
            - --disk={{ .name }}
            {{- end }}
          env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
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
            - {name: disk-{{ .name }}, mountPath: /disks/{{ .name }}}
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
            - {name: disk-{{ (first $disks).name }}, mountPath: /disks/{{ (first $disks).name }}}  # for the mirror
        {{- range $nth, $disk := $disks }}
        {{- $port := add 9102 (mul 10 $nth) }}
        - name: disk{{ add1 $nth }}
          {{- include "openefs.container" (list $ "datanode" $port) | nindent 10 }}
          command: [openefs, datanode, --config=/etc/openefs/datanode-{{ .name }}.yaml, --wait]
          ports: [{name: disk{{ add1 $nth }}, containerPort: {{ $port }}}]
          volumeMounts:
            - {name: disk-{{ .name }}, mountPath: /disks/{{ .name }}}
            {{- if $.Values.indexDisk }}
            - {name: index, mountPath: /index}
            {{- end }}
            - {name: config, mountPath: /etc/openefs, readOnly: true}
            - {name: state, subPath: members, mountPath: /var/lib/openefs/members}
            - name: state
              subPath: config/certificates/datanode-{{ .name }}
              mountPath: /var/lib/openefs/config/certificates/datanode-{{ .name }}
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
            - {name: tmp, mountPath: /tmp}
            {{- include "openefs.extraMounts" . | indent 12 }}
        - name: frontend
          {{- include "openefs.container" (list . "frontend" 9103) | nindent 10 }}
          command: [openefs, frontend, --config=/etc/openefs/frontend.yaml, --wait]
          env: {{ toJson .Values.extraEnv }}
          ports: [{name: frontend, containerPort: 9103}]
          volumeMounts:
            - {name: config, mountPath: /etc/openefs, readOnly: true}
            - {name: state, subPath: members, mountPath: /var/lib/openefs/members}
            - {name: state, subPath: config/certificates/frontend, mountPath: /var/lib/openefs/config/certificates/frontend}
            {{- include "openefs.extraMounts" . | indent 12 }}
        - name: agent
          {{- include "openefs.container" (list . "agent" 9100) | nindent 10 }}
          command: [openefs, kubernetes, agent]
          args:
            - --pod=$(POD)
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
            - {name: disk-{{ (first $disks).name }}, mountPath: /disks/{{ (first $disks).name }}}  # for `cluster recover`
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
        {{- include "openefs.tokenVolume" . | nindent 8 }}
        {{- range $keys }}
        - {name: csi-{{ . }}, secret: {secretName: {{ include "openefs.csiSecret" (list $ .) | quote }}, defaultMode: 288}}
        {{- end }}
        {{- range $disks }}
        - name: disk-{{ .name }}
          hostPath:
            path: {{ quote .path }}
            type: {{ hasPrefix (print $.Values.hostPath "/") .path | ternary "DirectoryOrCreate" "Directory" }}
        {{- end }}
        {{- with .Values.indexDisk }}
        - name: index
          hostPath:
            path: {{ quote . }}
            type: {{ hasPrefix (print $.Values.hostPath "/") . | ternary "DirectoryOrCreate" "Directory" }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
{{- if gt (len .Values.nodes) 1 }}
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
