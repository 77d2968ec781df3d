# A metadata replica.
# `openefs cluster init` and `join` write such a file; every key is in docs/operators/configuration.md. Changes take effect at the next start.

# The same in every file of the cluster; a directory or a peer of another cluster is refused.
cluster_id: 5f0c2e7a9b1d4c3e8f60718293a4b5c6
# The zone this host is in.
az: az-a

# Unique among metadata nodes, and never given to another one again, also when this one is lost.
node_id: 1
# Formatted at the first start, if it is empty. On a disk whose fsync is quick: every change of a file system waits for it.
data_dir: /var/lib/openefs/metadata
# The root key encrypts everything in data_dir. `openefs cluster init` makes it. All metadata and control nodes have the same one;
# front-ends and data nodes have none.
root_key_file: /etc/openefs/root-key
# The other roles reach this one here, over TLS 1.3 with certificates at both ends.
calls_listen: 10.0.1.11:7001
# Prometheus: http://10.0.1.11:9101/metrics
metrics_listen: 10.0.1.11:9101
# How long a silent NFS client keeps its locks against others. The same on all metadata nodes and front-ends.
lease_seconds: 60
log_level: info

# What it proves itself with to the other roles. It makes both files itself from the root key.
certificate: /etc/openefs/certificates/metadata.pem
cluster_ca: /etc/openefs/certificates/ca.pem

# Every metadata node, the same list everywhere.
metadata_nodes:
  - {id: 1, az: az-a, address: "10.0.1.11:7001"}
  - {id: 2, az: az-b, address: "10.0.2.11:7001"}
  - {id: 3, az: az-c, address: "10.0.3.11:7001"}
