# Background jobs: collection, repair, sweeping. One in each zone; any of them may die.
# `openefs cluster init` and `join` write such a file; every key is in docs/operators/configuration.md. Changes take effect at the next start.

# The same in every file of the cluster; a directory or a peer of another cluster is refused.
cluster_id: 5f0c2e7a9b1d4c3e8f60718293a4b5c6
# The zone this host is in.
az: az-a
# Unique among the control nodes; its certificate names it.
node_id: 1

# The cluster's, for encrypted file systems.
root_key_file: /etc/openefs/root-key
metrics_listen: 10.0.1.41:9104
# The EFS API, and the addresses that it gives to mount targets: the same ranges on all control nodes, used by nothing else.
api_listen: 10.0.1.41:2999
subnets: {az-a: 10.0.1.128/25, az-b: 10.0.2.128/25, az-c: 10.0.3.128/25}

# What it proves itself with to the other roles. It makes both files itself from the root key.
certificate: /etc/openefs/certificates/control.pem
cluster_ca: /etc/openefs/certificates/ca.pem

# Every metadata node, the same list everywhere; one that is right is enough to start.
metadata_nodes:
  - {id: 1, az: az-a, address: "10.0.1.11:7001"}
  - {id: 2, az: az-b, address: "10.0.2.11:7001"}
  - {id: 3, az: az-c, address: "10.0.3.11:7001"}
