# Two TLS mounts of one access point on one client are independent, and keep their locks through a renewal and a failover.
# limit: 900
# targets: cluster
# shellcheck shell=bash
need_guest client 0 || exit
# shellcheck source=/dev/null
. "$LAB_SOURCE/tls.sh"
tls_begin volume --source-ports any  # the tunnels do not sign
point=$(openefs access-point create volume --path /data --user 1001,1001 --owner 1001,1001 --permissions 0750)
for certificate in first renewed; do
  "$LAB_SOURCE/tools/efs_certificate.py" "$LAB_DIR/tls/key" "$LAB_DIR/tls/$certificate" \
    --file-system "$FILE_SYSTEM" --access-point "$point" || fail "no certificate"
done

# Mount N uses port 2100N, and locks the file N.
in_client() {
  guest_exec client -t 240 "start() { must $LAB_SOURCE/tools/tunnel start 2100\$1 $LAB_DIR/tls/stunnel $LAB_DIR/tls/\$2; }
stop() { must $LAB_SOURCE/tools/tunnel stop 2100\$1; }
attach() { start \$1 first; mkdir -p /mnt/tls/\$1; must mount.nfs4 127.0.0.1:/ /mnt/tls/\$1 -o vers=4.1,timeo=50,port=2100\$1; }
detach() { must umount /mnt/tls/\$1; stop \$1; }
$1"
}

# Linux fails a write under a lock that it has lost.
hold_lock() {
  guest_start client "exec 3>>/mnt/tls/$1/$1 && must flock 3 && touch /run/held-$1
while [[ -e /run/held-$1 ]]; do sleep 0.2; done
must dd if=/dev/zero count=1 conv=fsync status=none >&3"
}

await_other_zone_in_dns() {
  cluster exec az-a /usr/bin/python3 - "$FILE_SYSTEM.efs.us-east-1.amazonaws.com" "${TARGET_ADDRESSES[1]}" "$ADDRESS" <<'PYTHON'
import sys, time, dns.message, dns.query
name, server, dead = sys.argv[1:]
for _ in range(300):
    answer = dns.query.tcp(dns.message.make_query(name, "A"), server, timeout=60).answer
    if answer and answer[0][0].address != dead:
        sys.exit(0)
    time.sleep(0.3)
sys.exit(1)
PYTHON
}

in_client 'attach 1; attach 2; grep -q port=21002 /proc/mounts' || fail "the second mount does not use its own tunnel"
first=$(hold_lock 1) second=$(hold_lock 2)
in_client 'until [[ -e /run/held-1 && -e /run/held-2 ]]; do sleep 0.1; done' || fail "locking"
in_client 'must_fail flock -n /mnt/tls/1/2 true' || fail "two mounts hold one lock"
in_client 'stop 1; stop 2; start 1 renewed; start 2 renewed; mkdir /mnt/tls/1/a /mnt/tls/2/b' || fail "renewing"
trap 'cluster start frontend-a' EXIT
cluster kill frontend-a 2>/dev/null
await_other_zone_in_dns || fail "DNS still names the dead zone"
in_client 'rmdir /mnt/tls/1/a /mnt/tls/2/b' || fail "failing over"
in_client 'rm /run/held-1'
guest_wait client "$first" 240 || fail "the first mount lost its lock"
in_client 'detach 1; rm /run/held-2' || fail "unmounting"
guest_wait client "$second" 240 || fail "the second mount lost its lock or its tunnel"
echo "  checked: both keep their locks with a new certificate and front-end, and the second outlives the first"

hold_lock 2 >/dev/null
in_client 'until [[ -e /run/held-2 ]]; do sleep 0.1; done' || fail "locking again"
guest_kill client
cluster start frontend-a
until [[ $(cluster holders "$ADDRESS") == frontend-a ]]; do lab_pause 0.5; done
need_guest client 0 || exit
in_client 'attach 1; must flock -n /mnt/tls/1/2 true; detach 1' || fail "a lock outlived the reboot"
echo "  checked: a rebooted client is not blocked by its old lock"
tls_end
