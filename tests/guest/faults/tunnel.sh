# Linux mounts a line of fstab through the relay; a load and a lock outlive the relay's restart and the loss of a front-end or zone.
# limit: 1200
# targets: cluster
# shellcheck shell=bash
# shellcheck source=/dev/null
. "$LAB_SOURCE/faults.sh"
export LOAD_PAUSE_MS=50
: "${TUNNEL_ROUNDS:=1}"
readonly CONFIG=$LAB_DIR/mount.yaml

openefs() { cluster exec "$OPENEFS" "$@" --config "$LAB_DIR/cluster/nodes/control-a.yaml"; }
in_client() { guest_exec client -t 240 "$1"; }
# The zone of the front-end that the relay has last connected to: a, b or c.
serving() { in_client "sed -n 's/.*relay.connected .*front_end=10.77.\([123]\).*/\1/p' /run/relay/log | tail -n 1 | tr 123 abc"; }
start_relay="setsid $OPENEFS relay --config $CONFIG >>/run/relay/log 2>&1 &"

# The host has no package installed, so the guest hides /usr/sbin behind the mount helper for a moment.
mount_by_fstab() {  # GUEST SOURCE
  guest_kill "$1"
  guest_boot "$1" || fault_fail "no guest"
  guest_exec "$1" -t 120 "echo '$2 /mnt/nfs openefs config=$CONFIG,retry=1,_netdev,nofail 0 0' >/run/fstab
must mount -t tmpfs tmpfs /usr/sbin
sed 's|/usr/bin/openefs|$OPENEFS|' $LAB_SOURCE/../../deploy/package/mount.openefs >/usr/sbin/mount.openefs
chmod +x /usr/sbin/mount.openefs
must mount --all --fstab /run/fstab
must mount --all --fstab /run/fstab
must umount -l /usr/sbin
same mounts \"\$(findmnt -n -o SOURCE,FSTYPE /mnt/nfs)\" '$2 nfs4'
same read-ahead \"\$(cat /sys/class/bdi/\$(mountpoint -d /mnt/nfs)/read_ahead_kb)\" 15360
echo '${TARGET_ADDRESSES[0]}:$TARGET_EXPORT' >/run/nfs-source" || fault_fail "mounting in $1"
}

survive() {  # WHAT COMMAND...
  stall_mark "$1"
  "${@:2}" 2>/dev/null
  load_progress 3
  stall_mark between
}

prepare_tunnels a
sharded=$(openefs fs create tunnelled --max-io --shards 2 | head -n 1)
id=$(openefs fs create private | head -n 1)
[[ $id == fs-* && $sharded == fs-* ]] || fault_fail "no file systems"

mount_by_fstab client "$id:/"
[[ $(serving) == a ]] || fault_fail "the relay does not prefer its own zone"
in_client "mkdir /mnt/sharded /mnt/part
must $OPENEFS mount $sharded /mnt/sharded -o config=$CONFIG,vers=4.2,nconnect=2
must dd if=/dev/urandom of=/run/work/data bs=1M count=8 status=none
for directory in a b c d; do must mkdir /mnt/sharded/\$directory; must cp /run/work/data /mnt/sharded/\$directory; done
must umount /mnt/sharded
must $OPENEFS mount $sharded:/c /mnt/part -o config=$CONFIG,ro
must cmp /run/work/data /mnt/part/data
must_fail touch /mnt/part/new
must umount /mnt/part
same error \"\$($OPENEFS mount $sharded:/none /mnt/part -o config=$CONFIG 2>&1)\" \
  'openefs: cannot mount $sharded:/none on /mnt/part: the file system has no such directory'
checked 'by fstab and by command: Max I/O, NFSv4.2, two connections, a directory, read-only'" || fault_fail "mounting"

# Linux fails a write under a lock that it has lost.
holder=$(guest_start client "exec 3>>/mnt/nfs/held && must flock 3 && touch /run/held
while [[ -e /run/held ]]; do sleep 0.2; done
must dd if=/dev/zero count=1 conv=fsync status=none >&3")
in_client 'until [[ -e /run/held ]]; do sleep 0.1; done' || fault_fail "locking"
load_start 0
trap 'cluster heal; cluster resume all; cluster start all' EXIT
for ((round = 0; round < TUNNEL_ROUNDS; round++)); do
  survive relay-killed in_client "kill -9 \$(cat /run/relay/lock); $start_relay"
  in_client "waiting=\$(grep -c waiting_for_lock /run/relay/log); $start_relay
until (( \$(grep -c waiting_for_lock /run/relay/log) > waiting )); do sleep 0.1; done" || fault_fail "no successor"
  survive relay-replaced in_client "kill \$(cat /run/relay/lock)"
  zone=$(serving)
  survive front-end-killed cluster kill "frontend-$zone"
  cluster start "frontend-$zone"
  zone=$(serving)
  survive front-end-frozen cluster pause "frontend-$zone"
  cluster resume "frontend-$zone"
  wait_whole "before a zone is cut off"
  zone=$(serving)
  survive zone-cut-off cluster cut "az-$zone"
  cluster heal "az-$zone"
  wait_whole "after a zone was cut off"
done
stall_report | grep -v between
load_stop

mount_by_fstab checker "$id:/"
guest_exec checker "\$TOOLS/lock try flock /mnt/nfs/held"
(( $? == 1 )) || fault_fail "the lock was lost"
in_client 'rm /run/held'
guest_wait client "$holder" 240 || fault_fail "the client believes that it lost its lock"
each_load compare checker
echo "  checked: the load and a lock outlive a killed and a replaced relay, a killed and a frozen front-end, and a zone"

# A restarted relay keeps every tunnel for a minute.
in_client "until [[ \$(cat /run/relay/*.json) != *$sharded* ]]; do sleep 1; done
must grep -q $id /run/relay/*.json
must umount /mnt/nfs
until ! compgen -G '/run/relay/*.json' >/dev/null; do sleep 1; done
checked 'a tunnel ends after its last unmount, and not before'" || fault_fail "unmounting"

for guest in client checker; do guest_kill "$guest"; done
for file_system in private tunnelled; do openefs fs delete "$file_system" --mounted >/dev/null || fault_fail "deleting $file_system"; done
