# Linux mounts with xprtsec=tls by address and by name, passes a policy that demands TLS, and keeps its lock through a failover.
# limit: 1800
# targets: cluster
# kernel: trixie
# shellcheck shell=bash
# shellcheck source=/dev/null
. "$LAB_SOURCE/faults.sh"
tlshd=$("$LAB_SOURCE/../tools/get" tlshd)/tlshd || exit
export LOAD_PAUSE_MS=50

openefs() { cluster exec "$OPENEFS" "$@" --config "$LAB_DIR/cluster/nodes/control-a.yaml"; }
address() { openefs fs describe "$1" | sed -n "s/^$2 .* \([0-9.]*\):\/ .*/\1/p"; }  # FILE-SYSTEM ZONE
in_client() { guest_exec client -t 240 "attach() { mkdir -p /mnt/\$1; mount.nfs4 \$2:/ /mnt/\$1 -o \"\$3\"; }
$1"; }
await_holder() {  # PATTERN
  local deadline=$((SECONDS + RECOVERY_LIMIT_S))
  until [[ $(cluster holders "$target") =~ ^$1$ ]]; do
    (( SECONDS < deadline )) || fault_fail "$target is held by: $(cluster holders "$target")"
    lab_pause 0.2
  done
}

# Boots a guest whose /mnt/nfs is mounted over four TLS connections.
boot_with_tls() {  # GUEST ADDRESS
  guest_kill "$1"
  NFS_OPTIONS+=,xprtsec=tls,nconnect=4 guest_boot "$1" || fault_fail "no guest"
  guest_exec "$1" -t 60 "must modprobe -d \$MODULES -a tls gcm ghash ctr aes
echo '$target $name az-a.$name wrong.$name' >/run/hosts
must mount --bind /run/hosts /etc/hosts
setsid $tlshd -s -c $LAB_DIR/tlshd.conf >/run/tlshd.log 2>&1 &" || fault_fail "no tlshd"
  guest_mount "$1" "$2:/" || { guest_exec "$1" 'tail /run/tlshd.log'; fault_fail "mounting $2"; }
}

demand_tls() {
  eval "$(openefs access create xprtsec)"
  openefs fs ca >"$LAB_DIR/api-ca.pem"
  AWS_CA_BUNDLE=$LAB_DIR/api-ca.pem cluster exec /usr/bin/python3 -c 'import boto3, sys
boto3.client("efs", endpoint_url="https://10.77.1.41:2999", region_name="us-east-1").put_file_system_policy(
    FileSystemId=sys.argv[1], Policy=sys.argv[2])' "${name%%.*}" '{"Statement": [
    {"Effect": "Allow", "Principal": "*", "Action": "elasticfilesystem:Client*"},
    {"Effect": "Deny", "Principal": "*", "Action": "elasticfilesystem:Client*",
     "Condition": {"Bool": {"aws:SecureTransport": "false"}}}]}'
}

openefs fs create secure >/dev/null || fault_fail "no file system"
name=$(openefs fs describe secure | sed -n 's/^dns  *//p') target=$(address secure az-a)
host_address=${TARGET_ADDRESSES[0]}
TARGET_ADDRESSES=("$target" "$(address secure az-b)")
openefs fs ca >"$LAB_DIR/authority" || fault_fail "no certificate authority"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=client \
  -keyout "$LAB_DIR/client.key" -out "$LAB_DIR/client.pem" 2>/dev/null || fault_fail "no client certificate"
cat >"$LAB_DIR/tlshd.conf" <<CONFIG
[authenticate.client]
x509.truststore=$LAB_DIR/authority
x509.certificate=$LAB_DIR/client.pem
x509.private_key=$LAB_DIR/client.key
CONFIG

boot_with_tls client "$target"
in_client "must dd if=/dev/urandom of=/run/work/data bs=1M count=16 status=none
must cp /run/work/data /mnt/nfs/data
remount_export
must cmp /run/work/data /mnt/nfs/data
until grep -qE '^TlsCurrRxSw\s+4\$' /proc/net/tls_stat; do  # the connections of the first mount close in the background
  (( ++try < 60 )) || fail \"not four connections: \$(cat /proc/net/tls_stat)\"
  sleep 1
done
unmount_export
checked 'by address, over four connections'

# Linux would use the connections of another mount, so each is alone.
alone() { must attach alone \$1 \$2; must cmp /run/work/data /mnt/alone/data; must umount /mnt/alone; }
alone $name vers=4.2,xprtsec=tls
alone az-a.$name vers=4.1,xprtsec=tls
alone $name vers=4.0,xprtsec=tls
alone $name vers=4.1,xprtsec=mtls
must_fail attach alone wrong.$name vers=4.1,xprtsec=tls,retry=0
checked 'by name, with NFSv4.0 to 4.2 and with mtls; a wrong name is refused'

must attach host $host_address vers=4.1,xprtsec=tls
must umount /mnt/host
checked 'at the address of a host'
must mount_export $target:/
must attach clear $target vers=4.1
must flock /mnt/nfs/data bash -c '! flock -n /mnt/clear/data true'" || fault_fail "mounting"

demand_tls || fault_fail "the policy was not taken"
in_client "while touch /mnt/clear/try-\$((++try)) 2>/dev/null; do sleep 0.2; done
must touch /mnt/nfs/secure
must umount -icf /mnt/clear
must_fail attach clear $target vers=4.1,retry=0
checked 'a policy that demands TLS stops the plain mount of the same client, and not the TLS mount'" || fault_fail "the policy"

# Linux fails a write under a lock that it has lost.
holder=$(guest_start client "exec 3>>/mnt/nfs/held && must flock 3 && touch /run/held
while [[ -e /run/held ]]; do sleep 0.2; done
must dd if=/dev/zero count=1 conv=fsync status=none >&3")
in_client 'until [[ -e /run/held ]]; do sleep 0.1; done' || fault_fail "locking"
load_start 0
trap 'cluster start frontend-a' EXIT
stall_mark kill
cluster kill frontend-a 2>/dev/null
await_holder 'frontend-[bc]'
load_progress 3
stall_mark return
cluster start frontend-a
await_holder frontend-a
load_progress 3
stall_report
load_stop
boot_with_tls checker "${TARGET_ADDRESSES[1]}"
guest_exec checker "\$TOOLS/lock try flock /mnt/nfs/held"
(( $? == 1 )) || fault_fail "the lock was lost with the front-end"
in_client 'rm /run/held'
guest_wait client "$holder" 240 || fault_fail "the client believes that it lost its lock"
each_load compare checker
echo "  checked: the load and a lock outlive a failover to another zone, and the way back"

openefs fs create sharded --max-io --shards 4 >/dev/null || fault_fail "no Max I/O file system"
in_client "must attach sharded $(address sharded az-c) vers=4.1,xprtsec=tls,nconnect=2
for directory in a b c d; do must mkdir /mnt/sharded/\$directory; must flock /mnt/sharded/\$directory/lock cp /run/work/data /mnt/sharded/\$directory; done
must umount /mnt/sharded
must attach sharded $(address sharded az-b) vers=4.1,xprtsec=tls
for directory in a b c d; do must cmp /run/work/data /mnt/sharded/\$directory/data; done
checked 'Max I/O'" || fault_fail "Max I/O"

for guest in client checker; do guest_kill "$guest"; done
for file_system in secure sharded; do openefs fs delete "$file_system" --mounted >/dev/null || fault_fail "deleting $file_system"; done
