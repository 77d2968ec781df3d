# After a random workload under a throughput limit, du, df and SizeInBytes are what a model of EFS's metering says.
# targets: cluster
need_guest client 0 || exit

openefs() { cluster exec "$OPENEFS" "$@" --config "$LAB_DIR/cluster/nodes/control-a.yaml"; }
fail() { echo "  FAILED: $*"; exit 1; }

for version in 4.1 4.0; do
  address=$(openefs fs create "v$version" --highest-mibps 4 | sed -n 's/^az-a .* \([0-9.]*\):\/ .*/\1/p')
  mount="mount -t nfs4 -o vers=$version,hard $address:/ /mnt/metered"
  model=$(guest_exec client -t 120 "mkdir -p /mnt/metered && $mount && cd /mnt/metered && /usr/bin/python3 $LAB_SOURCE/tools/metered_load.py") ||
    fail "the load: $model"
  read -r data all <<<"$model"
  seen=$(guest_exec client -t 60 "umount /mnt/metered && $mount && du -sB1 /mnt/metered | cut -f1 && df -B1 --output=used /mnt/metered | tail -1 && umount /mnt/metered" | xargs)
  read -r du df <<<"$seen"
  size=$(openefs fs describe "v$version" | sed -n 's/^bytes *//p')
  # Linux rounds what df shows to the size of its writes, 1 MiB.
  (( du == data && size == all && df > all - 1048576 && df < all + 1048576 )) || fail "du $du, df $df, SizeInBytes $size; the model: $model"
  echo "  checked: NFSv$version: du $du, df $df, SizeInBytes $size"
  openefs fs delete "v$version" --mounted >/dev/null || fail "deleting"
done
