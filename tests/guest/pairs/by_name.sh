# Clients in two zones mount one DNS name with EFS's fstab line, and each gets the mount target of its own zone.
# targets: cluster
# shellcheck shell=bash
openefs() { cluster exec "$OPENEFS" "$@" --config "$LAB_DIR/cluster/nodes/control-a.yaml"; }
fail() { echo "  FAILED: $*"; exit 1; }
address() { sed -n "s/^$1 .* \([0-9.]*\):\/ .*/\1/p" <<<"$described"; }

openefs fs create named >/dev/null || fail "no file system"
described=$(openefs fs describe named)
name=$(sed -n 's/^dns  *//p' <<<"$described")

# Both clients ask the third zone. An overloaded zone can look dead for a moment, so they wait for a run of right answers
# that chance cannot give.
mount_from() {  # ZONE OTHER-ZONE NETWORK
  GUEST_NETWORK=$3 GUEST_FIRST_HOST=60 guest_boot "$1" || fail "no guest"
  guest_exec "$1" -t 120 "echo 'nameserver ${TARGET_ADDRESSES[2]}' >/run/resolv.conf
resolver=\$(realpath -m /etc/resolv.conf)
[[ \$resolver != /run/* ]] || install -D /dev/null \$resolver
must mount --bind /run/resolv.conf \$resolver
echo '$name:/ /mnt/nfs nfs4 nfsvers=4.1,rsize=1048576,wsize=1048576,hard,timeo=600,retrans=2,_netdev 0 0' >/run/fstab
always() { for _ in {1..30}; do [[ \$(getent ahostsv4 \$1 | cut -d' ' -f1 | uniq) == \$2 ]] || return; done; }
until always $name $(address "$1") && mount --fstab /run/fstab /mnt/nfs && grep -qw 'addr=$(address "$1")' /proc/mounts; do
  umount --quiet /mnt/nfs; sleep 1
done
until always $2.$name $(address "$2"); do sleep 1; done
touch /mnt/nfs/$1" || fail "mounting $name from $1"
}
mount_from az-a az-b 10.77.1
mount_from az-b az-a 10.77.2
[[ $(guest_exec az-b 'ls /mnt/nfs') == $'az-a\naz-b' ]] || fail "the clients see different file systems"
echo "  checked: $name is $(address az-a) in az-a and $(address az-b) in az-b"

guest_kill az-a
guest_kill az-b
openefs fs delete named --mounted >/dev/null || fail "deleting it"
