# A quota on existing files: df shows it, growth ends with EDQUOT, and overwriting and removing go on.
# quick: dev
# targets: dev max_io
# shellcheck shell=bash disable=SC2016  # the guest expands its scripts
need_guest client 0 || exit
fail() { echo "  FAILED: $*"; exit 1; }
if [[ $TARGET == dev ]]; then
  openefs() { in_net "$LAB_NET" "$OPENEFS" "$@" --data-dir "$LAB_DIR/dev/data"; }
  fs=$(openefs fs list --quiet | head -n 1)
else
  fs=max-io
fi
name=quota-$RANDOM
inside() { guest_exec client -t 120 "mkdir -p \$EXPORT/$name && cd \$_ || exit; $1"; }

inside 'mkdir a b && head -c 2M /dev/urandom >/run/work/kept && cp /run/work/kept a/kept' || fail "writing"
openefs quota set "$fs" --path "/$name" --bytes 8M --files 8 >/dev/null || fail "setting the quota"
until openefs quota list "$fs" --path "/$name" | grep -w active >/dev/null; do sleep 0.5; done

inside 'refused() { [[ $(LC_ALL=C "${@:2}" 2>&1) == *"$1"* ]] || fail "no \"$1\" from ${*:2}"; }
  shown() { df -BM --output="$1" "$2" | tail -1 | xargs; }
  same "df inside" "$(shown size,used,itotal,iused b)" "8M 2M 8 4"
  same "df outside" "$(df -h --output=size "$EXPORT" | tail -1 | xargs)" 8.0E
  refused "quota exceeded" dd if=/dev/zero of=b/large bs=1M count=10 conv=fsync
  refused "quota exceeded" dd if=/dev/zero of=b/large bs=1M seek=16 count=2 oflag=direct conv=notrunc
  remount_export
  (( $(du -sk . | cut -f1) <= 8192 )) || fail "du shows $(du -sk .)"
  must cmp a/kept /run/work/kept
  must dd if=/dev/zero of=a/kept bs=1M count=2 conv=notrunc,fsync status=none
  must rm b/large
  must touch 1 2 3 4
  refused "quota exceeded" mkdir 5
  refused "cross-device" ln a/kept "$PWD.out"
  must mv a/kept "$PWD.out"
  must rm -r "$PWD.out" ./*
  checked "df, EDQUOT for bytes and files, overwriting, removing, and mv across the border"' || exit
openefs quota delete "$fs" --path "/$name" || fail "deleting the quota"
