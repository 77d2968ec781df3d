# Users in 15 to 1,024 groups get what tmpfs gives them, once their groups are uploaded and the file system uses them.
# quick: dev max_io
# targets: dev cluster max_io
# limit: 900
# shellcheck shell=bash disable=SC2016  # the guest expands its scripts
# GROUPS_SEED chooses another program. Max I/O has no cache leases.
need_guest client 0 || exit
fail() { echo "  FAILED: $*"; exit 1; }
metrics=${TARGET_ADDRESSES[0]}:9400
case $TARGET in
  dev) openefs() { in_net "$LAB_NET" "$OPENEFS" "$@" --data-dir "$LAB_DIR/dev/data"; }; metrics=127.0.0.1:9490 ;;
  cluster) openefs() { cluster exec "$OPENEFS" "$@" --config "$LAB_DIR/cluster/nodes/control-a.yaml"; } ;;
  max_io) fs=max-io ;;
esac
: "${fs:=$(openefs fs list --quiet | head -n 1)}"
tool=$LAB_SOURCE/tools/many_groups.py name=groups-$RANDOM seed=${GROUPS_SEED:-1} count=10000
if is_short; then count=200; fi

inside() { guest_exec client -t 800 "mkdir -p \$EXPORT/$name && cd \$_ || exit; $1"; }
upload() { openefs user-groups set --passwd <("$tool" passwd) --group <("$tool" group | grep -v "^${1:-none}:") >/dev/null || fail "uploading"; }
await() { in_net "$LAB_NET" "$tool" await "$1" "$name/project" "${TARGET_ADDRESSES[@]}"; }
compare() {  # compare|leased DIRECTORY COUNT
  inside "python3 $tool $1 \$PWD/$2 /run/work/$name-$2 $seed $3" 2>&1
}
seventeenth_reads() {
  inside 'echo 3 >/proc/sys/vm/drop_caches; setpriv --reuid 3017 --regid 3017 --groups "3017,$(seq -s, 20001 20016)" cat project' &>/dev/null
}
cached_reads() {
  in_net "$LAB_NET" curl -sf --noproxy '*' "http://$metrics/metrics" | awk '/^openefs_nfs_lease_reads_total.*"cache"/ { printf "%d", $2 }'
}

inside 'echo plan >project && chown 0:20016 project && chmod 640 project' || fail "writing"
upload
seventeenth_reads && fail "the 17th group counts while the switch is off"
said=$(compare compare off 200) && fail "the program does not notice missing groups"
[[ $said == *tmpfs:* ]] || fail "$said"
echo "  checked: with the switch off, the 17th group is refused and the program differs from tmpfs"

openefs fs update "$fs" --user-groups on || fail "turning it on"
await 0 >/dev/null || fail "a front-end does not add the groups"
seventeenth_reads || fail "the 17th group does not count"
said=$(compare compare on "$count") || fail "$said"
echo "  checked: NFS equals tmpfs in $said"
if [[ $TARGET != max_io ]]; then
  sleep 1  # until then the files get no cache lease
  before=$(cached_reads)
  said=$(compare leased on "$count") || fail "leased files: $said"
  (( $(cached_reads) > before )) || fail "the front-end answered nothing from its cache"
  echo "  checked: leased files equal tmpfs in $said; the front-end's cache answered $(($(cached_reads) - before)) times"
fi

upload g20016
said=$(await 13) || fail "a removed membership stays"
seventeenth_reads && fail "the client still reads by a removed membership"
echo "  checked: every front-end refuses a removed membership, $said after the upload"
openefs fs update "$fs" --user-groups off
openefs user-groups set --passwd <(echo root:x:0:0::/:) --group <(echo root:x:0:) --force >/dev/null  # later cases expect no table
