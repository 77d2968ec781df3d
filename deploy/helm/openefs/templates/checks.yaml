{{- /* What values.schema.json cannot say, or not clearly. This file makes no object. */}}
{{- $name := include "openefs.name" . }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" $name) }}
{{- fail (print "the release's objects would be called " $name ", which must begin with a letter, have no dot, and have at most 40 characters") }}
{{- end }}

{{- if eq (len .Values.nodes) 2 }}
{{- fail "nodes: two nodes have no majority without each other. List one, or three and more" }}
{{- end }}
{{- $names := list }}
{{- $zones := list }}
{{- range .Values.nodes }}
{{- if has .name $names }}{{ fail (print "nodes: " .name " is listed twice") }}{{ end }}
{{- $names = append $names .name }}
{{- $zones = append $zones (.zone | default (print "of " .name)) }}
{{- end }}
{{- if and (gt (len $zones) 1) (lt (len (uniq $zones)) 3) }}
{{- fail (print "nodes: they must be in three zones, but are in " (len (uniq $zones))) }}
{{- end }}

{{- $state := print .Values.hostPath "/state/" }}
{{- range .Values.disks }}
{{- if or (hasPrefix $state (print . "/")) (hasPrefix (print . "/") $state) }}
{{- fail (print "disks: " . " overlaps the metadata in " $state ". Choose a directory beside it") }}
{{- end }}
{{- end }}
{{- with .Values.indexDisk }}
{{- if or (hasPrefix $state (print . "/")) (hasPrefix (print . "/") $state) }}
{{- fail (print "indexDisk: " . " overlaps the metadata in " $state ". Choose a directory beside it") }}
{{- end }}
{{- end }}

{{- $owned := list "cluster_id" "az" "node_id" "metadata_nodes" "members_file" "joins" "data_dir" "index_dir" "root_key_file" "certificate" "certificate_key" "cluster_ca" "allow_plaintext" "advertise" "host" "calls_listen" "calls_advertise" "rpc_listen" "rpc_advertise" "metrics_listen" "api_listen" "api_names" "region" "nfs_listen" "tunnel_port" }}
{{- range $role, $settings := .Values.config }}
{{- range keys $settings }}
{{- if has . $owned }}{{ fail (print "config." $role "." . ": the chart sets this key itself") }}{{ end }}
{{- end }}
{{- end }}

{{- with .Values.external }}
{{- if or .api .frontEnds .ca }}
{{- if not (and .api .frontEnds .ca $.Values.csi.clusterName $.Values.csi.enabled) }}
{{- fail "external: needs all of external.api, external.frontEnds, external.ca, csi.clusterName and csi.enabled" }}
{{- end }}
{{- if not (contains "-----BEGIN CERTIFICATE-----" .ca) }}
{{- fail "external.ca: must be what `openefs fs ca` prints. Pass it with --set-file" }}
{{- end }}
{{- if or $.Values.nodes $.Values.disks }}
{{- fail "external: installs only the driver, so remove nodes and disks" }}
{{- end }}
{{- end }}
{{- end }}

{{- if eq (include "openefs.csiSecret" (list . "controller")) (include "openefs.csiSecret" (list . "node")) }}
{{- fail "csi.node.secretName: must differ from the controller's, because each key has its own policy" }}
{{- end }}

{{- if and .Values.monitoring.rules (not (fromYaml .Values.monitoring.rules).groups) }}
{{- fail "monitoring.rules: must be a rule file of Prometheus. Pass it with --set-file" }}
{{- end }}
