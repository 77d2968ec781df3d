{{- if .Values.csi.enabled }}
{{- $node := .Values.csi.node }}
apiVersion: apps/v1
kind: DaemonSet
metadata: {{- include "openefs.metadata" (list . "-csi-node" "csi-node") | nindent 2 }}
spec:
  # The new pod waits for the old one's lock, so an image that cannot be pulled stops no mount.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  minReadySeconds: 5
  selector:
    matchLabels: {{- include "openefs.selector" (list . "csi-node") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "openefs.selector" (list . "csi-node") | nindent 8 }}
    spec:
      # A mount keeps the network in which it was made, and must outlive this pod.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      automountServiceAccountToken: false
      enableServiceLinks: false
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      priorityClassName: {{ quote $node.priorityClassName }}
      nodeSelector: {{ merge (dict "kubernetes.io/os" "linux") $node.nodeSelector | toJson }}
      tolerations: [{operator: Exists}]
      containers:
        - name: driver
          {{- include "openefs.image" . | nindent 10 }}
          securityContext: {privileged: true, runAsUser: 0, readOnlyRootFilesystem: true}
          command: [openefs, csi, node]
          args:
            - --node-id=$(NODE)
            - --driver-name={{ .Values.csi.driverName }}
            - {{ print "--kubelet-dir=" $node.kubeletDir | quote }}
            - --max-volumes={{ int $node.maxVolumes }}
            - --region={{ .Values.region }}
            - --ca=/run/openefs/ca.pem
            - --credentials=/run/openefs/credentials
            {{- range .Values.external.frontEnds }}
            - {{ print "--front-end=" . | quote }}
            {{- else }}
            {{- /* A pod cannot read its node's zone. With nodes as zones, it prefers the front-end on its own node. */}}
            - --zone=$(NODE)
            {{- range $nth := until (include "openefs.pods" $ | int) }}
            - --front-end={{ with $.Values.nodes }}{{ (index . $nth).name }}={{ end }}{{ include "openefs.name" $ }}-{{ $nth }}.{{ $.Release.Namespace }}.svc:2050
            {{- end }}
            {{- end }}
          env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
          resources: {{ toJson $node.resources }}
          volumeMounts:
            - {name: kubelet, mountPath: {{ quote $node.kubeletDir }}, mountPropagation: Bidirectional}
            - {name: access, mountPath: /run/openefs, readOnly: true}
      volumes:
        - {name: kubelet, hostPath: {path: {{ quote $node.kubeletDir }}, type: Directory}}
        {{- include "openefs.csiAccessVolume" (list . "node") | nindent 8 }}
{{- end }}
