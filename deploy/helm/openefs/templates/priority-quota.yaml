{{- /* GKE admits pods of the system's priority classes only in namespaces that have a quota for them. */}}
{{- if contains "-gke" .Capabilities.KubeVersion.Version }}
apiVersion: v1
kind: ResourceQuota
metadata:
  {{- include "openefs.metadata" (list . "-priority" "storage") | nindent 2 }}
  annotations: {helm.sh/hook: "pre-install,pre-upgrade", helm.sh/hook-weight: "-3"}
spec:
  hard: {pods: 1M}
  scopeSelector:
    matchExpressions: [{scopeName: PriorityClass, operator: In, values: [system-cluster-critical, system-node-critical]}]
{{- end }}
