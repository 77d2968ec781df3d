{{- /* What values.schema.json cannot say, or not clearly. This file makes no object. */}}
{{- $name := include "openefs.name" . }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" $name) }}
{{- fail (print "the release's objects would be called " $name ", which must begin with a letter, have no dot, and have at most 40 characters") }}
{{- end }}

{{- with .Values.volumes }}
{{- if .storageClass }}
{{- if or $.Values.nodes $.Values.disks $.Values.indexDisk $.Values.external.api }}
{{- fail "volumes.storageClass: the data is then on block volumes, so remove nodes, disks, indexDisk and external" }}
{{- end }}
{{- if not (and .state .data) }}
{{- fail "volumes.data: give the size of each pod's data volume, such as 200Gi, and keep volumes.state" }}
{{- end }}
{{- if and $.Values.csi.enabled (kindIs "map" (get $.Values.storageClasses .storageClass)) }}
{{- fail (print "volumes.storageClass: " .storageClass " is served by openefs. Choose a class of block volumes") }}
{{- end }}
{{- else if or .data (gt (int .pods) 1) }}
{{- fail "volumes.storageClass is missing. For an upgrade, pass all of the release's values, or --reuse-values" }}
{{- end }}
{{- end }}

{{- /* A release that exists has its data somewhere already, and its status warns. */}}
{{- if not (or (include "openefs.hasVolumes" .) .Values.nodesArePermanent .Values.external.api .Values.external.ca .Values.external.frontEnds .Release.IsUpgrade) }}
{{- fail "choose where the data lives. If nodes are ever replaced, as in every managed cluster: --set volumes.storageClass=CLASS --set volumes.data=200Gi. If they never are, and may hold it in their directories: --set nodesArePermanent=true" }}
{{- end }}

{{- with .Values.backups }}
{{- if and .attach (eq (trimSuffix "/" .attach) (.store | default "" | trimSuffix "/")) }}
{{- fail "backups.store: an attached store is read-only, so new backups need another location" }}
{{- end }}
{{- if and (or .store .attach) $.Values.external.api }}
{{- fail "backups: an external cluster has its own store, from `openefs backup set-store`" }}
{{- end }}
{{- end }}

{{- range $value := list "backups" "coldBucket" }}
{{- $ca := (index $.Values $value).ca }}
{{- if and $ca (not (contains "-----BEGIN CERTIFICATE-----" $ca)) }}
{{- fail (print $value ".ca: must hold PEM certificates. Pass it with --set-file") }}
{{- end }}
{{- end }}

{{- with .Values.coldBucket }}
{{- if and (or .url .drain) $.Values.external.api }}
{{- fail "coldBucket: an external cluster has its own bucket, from `openefs cluster bucket set`" }}
{{- end }}
{{- range $key, $class := pick . "iaClass" "archiveClass" }}
{{- if has $class (list "GLACIER" "DEEP_ARCHIVE") }}
{{- fail (print "coldBucket." $key ": objects in " $class " cannot be read without a restore. Choose a class such as GLACIER_IR") }}
{{- end }}
{{- end }}
{{- $backups := $.Values.backups | default dict }}
{{- if and .url (eq (.endpoint | default "" | trimSuffix "/") ($backups.endpoint | default "" | trimSuffix "/")) }}
{{- $own := print (trimSuffix "/" .url) "/" }}
{{- range list $backups.store $backups.attach | compact }}
{{- $other := print (trimSuffix "/" .) "/" }}
{{- if or (hasPrefix $own $other) (hasPrefix $other $own) }}
{{- fail (print "coldBucket.url: overlaps the backup store " . ". Choose another bucket or prefix") }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- with .Values.stopMetadataOf }}
{{- if not (regexMatch (printf "^%s-[0-%d]$" $name (sub (include "openefs.pods" $) 1)) .) }}
{{- fail (print "stopMetadataOf: this release has no pod " .) }}
{{- end }}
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
