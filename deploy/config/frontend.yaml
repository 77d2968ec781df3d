# An NFS front-end.
# `openefs cluster init` and `join` write such a file; every key is in docs/operators/configuration.md. Changes take effect at the next start.

# The same in every file of the cluster; a directory or a peer of another cluster is refused.
cluster_id: 5f0c2e7a9b1d4c3e8f60718293a4b5c6
# The zone this host is in.
az: az-a
# Unique among the front-ends; its certificate names it.
node_id: 1

# Addresses that clients mount. Several front-ends behind one balancer are fine, too: deploy/image/haproxy.cfg,
# with the balancer's address in proxy_protocol_from, and without mount_target_interface.
nfs_listen: [10.0.1.31]
nfs_port: 2049
# For `openefs mount`. Leave it out if no client uses tunnels.
tunnel_port: 2050
# This host's part of the addresses of mount targets; another front-end of the zone takes them when this one dies.
mount_target_interface: eth0
metrics_listen: 10.0.1.31:9103
lease_seconds: 60

# What it proves itself with to the other roles. `openefs cluster certificates renew frontend` makes both files.
certificate: /etc/openefs/certificates/frontend/frontend.pem
cluster_ca: /etc/openefs/certificates/frontend/ca.pem

# Every metadata node, the same list everywhere; one that is right is enough to start.
metadata_nodes:
  - {id: 1, az: az-a, address: "10.0.1.11:7001"}
  - {id: 2, az: az-b, address: "10.0.2.11:7001"}
  - {id: 3, az: az-c, address: "10.0.3.11:7001"}
