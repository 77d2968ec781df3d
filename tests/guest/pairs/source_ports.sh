# The printed mount works and noresvport is refused. Closing a file system cuts off only such a mount, which can then be replaced.
# quick: cluster
# targets: cluster
need_guest client 0 || exit
fail() { echo "  FAILED: $*"; exit 1; }
openefs() { cluster exec "$OPENEFS" "$@" --config "$LAB_DIR/cluster/nodes/control-a.yaml"; }
in_guest() { guest_exec client -t 60 "$@"; }
# The guest makes its request again and again, until the answer is this one.
await_in_guest() { in_guest "until $1; do sleep 0.1; done" || fail "never: $1"; }

printed=$(openefs fs create ports | sed -n 's/^az-a  //p')
[[ $printed == mount* ]] || fail "no file system"
as_in_efs=${printed/X-mount.mkdir/X-mount.mkdir,noresvport}
for version in 4.0 4.1; do
  said=$(in_guest "${as_in_efs/vers=4.1/vers=$version}" 2>&1) && fail "NFSv$version mounts with noresvport"
  [[ $said == *"access denied by server"* ]] || fail "mount says: $said"
  in_guest "${printed/vers=4.2/vers=$version} && touch /mnt/efs/ports/$version && umount /mnt/efs/ports" || fail "the printed mount fails"
done
echo "  checked: the printed mount works, and noresvport is refused"

openefs fs update ports --source-ports any || fail "opening it"
await_in_guest "$as_in_efs 2>/dev/null"
in_guest "echo kept >/mnt/efs/ports/file" || fail "noresvport cannot write"
openefs fs update ports --source-ports privileged || fail "closing it"
await_in_guest "! touch /mnt/efs/ports/\$RANDOM 2>/dev/null"
# A new connection must not leave the mount hanging.
cluster kill frontend-a 2>/dev/null
cluster start frontend-a
said=$(in_guest "touch /mnt/efs/ports/late" 2>&1)
[[ $said == *"Permission denied"* ]] || fail "touch says: $said"
[[ $(in_guest "umount /mnt/efs/ports && $printed && cat /mnt/efs/ports/file && umount /mnt/efs/ports") == kept ]] ||
  fail "the refused mount cannot be replaced"
echo "  checked: a mount that is refused from now on gets errors, and can be replaced"
openefs fs delete ports --mounted >/dev/null || fail "deleting it"
