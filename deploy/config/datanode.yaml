# A data node: one for each disk.
# `openefs cluster init` and `join` write such a file; every key is in docs/operators/configuration.md. Changes take effect at the next start.

# The same in every file of the cluster; a directory or a peer of another cluster is refused.
cluster_id: 5f0c2e7a9b1d4c3e8f60718293a4b5c6
# The zone this host is in.
az: az-a

# Unique among data nodes, and never given to another one again.
node_id: 1
# A disk of its own.
data_dir: /var/lib/openefs/datanode
# For a rotating disk: an existing directory on an SSD for its index. Data nodes may share it.
# index_dir: /mnt/ssd/openefs-index
calls_listen: 10.0.1.21:7002
# Under which the others reach it, where that is not calls_listen.
calls_advertise: 10.0.1.21:7002
metrics_listen: 10.0.1.21:9102
# The storage classes whose data it takes; all if left out.
class: [standard, ia, archive]
# Reads that the disk gets at once. 0: two on a hard disk, and 16 on any other.
read_depth: 0
# Files of the fragment log: 64 MiB. Space of the disk that is never used: 256 MiB.
segment_bytes: 67108864
reserve_bytes: 268435456

# What it proves itself with to the other roles. `openefs cluster certificates renew datanode` makes both files.
certificate: /etc/openefs/certificates/datanode-disk1/datanode-disk1.pem
cluster_ca: /etc/openefs/certificates/datanode-disk1/ca.pem

# Every metadata node, the same list everywhere; one that is right is enough to start.
metadata_nodes:
  - {id: 1, az: az-a, address: "10.0.1.11:7001"}
  - {id: 2, az: az-b, address: "10.0.2.11:7001"}
  - {id: 3, az: az-c, address: "10.0.3.11:7001"}
