# The CSI node service mounts volumes, and a lock outlasts its restart and the loss of a front-end.
# quick: dev
# targets: dev
# shellcheck shell=bash
need_guest client 0 || exit
# shellcheck source=/dev/null
. "$LAB_SOURCE/../csi/guest.sh"
beside_tunnel_ports 280 /usr/bin/python3 -B "$LAB_SOURCE/../csi/node_test.py" "$OPENEFS" || exit
echo "  checked: sizes, fsGroup, snapshots, clones, privacy, and static, read-only and undeleted volumes; mounts survive the driver and a front-end"
