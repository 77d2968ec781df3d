# How a client host reaches a cluster's tunnel ports: /etc/openefs/mount.yaml. See docs/users/mounting.md.
# The relay reads this file and those that it names every second. Keep all of them on a local disk.

# The port is 2050 unless an address names another.
front_ends:
  - {address: 10.0.1.31, az: az-a}
  - {address: 10.0.2.31, az: az-b}
  - {address: 10.0.3.31, az: az-c}
# This host's zone, whose front-ends are preferred.
az: az-a
region: us-east-1

# The output of `openefs fs ca`, and of `openefs access create`.
ca: /etc/openefs/mount-ca.pem
credentials: /etc/openefs/mount.key
