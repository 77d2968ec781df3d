{{- /*
An upgrade stops a single pod before it knows whether the new one can start. This job has the new pod's place, paths and
variables, so it times out instead. It also brings the image to that node. Of three pods, two keep serving anyway.
*/}}
{{- $name := include "openefs.name" . }}
{{- $pod := lookup "v1" "Pod" .Release.Namespace (print $name "-0") }}
{{- $isReady := false }}
{{- range dig "status" "conditions" list $pod }}
{{- if and (eq .type "Ready") (eq .status "True") }}{{ $isReady = true }}{{ end }}
{{- end }}
{{- if and $isReady (not (lookup "v1" "Pod" .Release.Namespace (print $name "-1"))) }}
{{- $volumes := list }}
{{- /* Kubelet would create the others before the set-up job has accepted them. */}}
{{- range include "openefs.diskVolumes" . | fromYamlArray }}
{{- if eq .hostPath.type "Directory" }}{{ $volumes = append $volumes . }}{{ end }}
{{- end }}
{{- /* A claim may admit only one pod. */}}
{{- range .Values.extraVolumes }}{{ if not .persistentVolumeClaim }}{{ $volumes = append $volumes . }}{{ end }}{{ end }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "openefs.metadata" (list . "-check-start" "check-start") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-2"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240  # within Helm's default timeout
  template:
    metadata:
      labels: {{- include "openefs.labels" (list . "check-start") | nindent 8 }}
    spec:
      {{- include "openefs.podSpec" . | nindent 6 }}
      priorityClassName: {{ quote .Values.priorityClassName }}
      restartPolicy: Never
      nodeSelector: {{ include "openefs.nodeSelector" . }}
      {{- if include "openefs.hasVolumes" . }}
      {{- with dig "spec" "volumeName" "" (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (print "data-" $name "-0")) }}
      {{- with dig "spec" "nodeAffinity" "required" "" (lookup "v1" "PersistentVolume" "" .) }}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: {{ toJson . }}
      {{- end }}
      {{- end }}
      {{- else }}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [{{ quote $pod.spec.nodeName }}]}]}]
      {{- end }}
      containers:
        - name: check-start
          {{- include "openefs.image" . | nindent 10 }}
          {{- include "openefs.unprivileged" . | nindent 10 }}
          command: [openefs, --version]
          env: {{ toJson .Values.extraEnv }}
          resources: {{ toJson .Values.resources.agent }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- range $volumes }}
            - {name: {{ quote .name }}, mountPath: /mnt/{{ .name }}, readOnly: true}
            {{- end }}
      volumes: {{ append $volumes (dict "name" "tmp" "emptyDir" dict) | toJson }}
{{- end }}
