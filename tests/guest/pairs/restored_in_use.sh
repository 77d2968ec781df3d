# A restore brings back directories and files that were removed while processes and mounts were using them.
# targets: dev max_io
# quick: dev
# shellcheck shell=bash disable=SC2016  # the guest expands its scripts
need_guest client 0 || exit
fail() { echo "  FAILED: $*"; exit 1; }
if [[ $TARGET == dev ]]; then
  openefs() { in_net "$LAB_NET" "$OPENEFS" "$@" --data-dir "$LAB_DIR/dev/data"; }
  fs=$(openefs fs list --quiet | head -n 1)
else
  fs=max-io
fi
inside() { guest_exec client -t 100 "$1"; }

# These mounts have caches of their own, so $EXPORT acts as another client.
inside 'mount_apart() {
    mkdir -p "$2" && must mount.nfs4 "$(cat /run/nfs-source)$1" "$2" -o "$NFS_OPTIONS,nosharecache,actimeo=0"
  }
  must mkdir "$EXPORT/in-use" && mount_apart in-use /run/in-use && cd /run/in-use || exit
  for name in removed replaced elsewhere mounted kept; do must mkdir "$name" && echo old >"$name/file"; done
  echo old >open && echo old >stale && mount_apart in-use/mounted /run/mounted' || exit
openefs snapshot create "$fs" in-use >/dev/null || fail "taking the snapshot"

holder=$(guest_start client 'cd /run/in-use && exec 3<replaced 4<elsewhere 5<kept 6<open || exit
  touch /run/stale && must mount --bind stale /run/stale && must cd removed
  must rm -r /run/in-use/{removed,replaced/file,mounted,open} "$EXPORT"/in-use/{elsewhere,stale}
  must mkdir /run/in-use/new && must mv -T /run/in-use/{new,replaced}
  must_fail cat /run/stale && must_fail cat /run/mounted/file && must_fail cat /dev/fd/4/file
  touch /run/work/in-use-removed
  until [[ -e /run/work/in-use-restored ]]; do sleep 0.2; done
  same "a file that stayed open" "$(cat <&6)" old
  for name in open stale; do same "the file $name" "$(cat "/run/in-use/$name")" old; done
  for directory in /dev/fd/5 /run/mounted /run/in-use/{kept,elsewhere,mounted,replaced,removed}; do
    same "$directory" "$(ls "$directory/") $(cat "$directory/file")" "file old"
    must mkdir "$directory/new" && must rmdir "$directory/new"
  done')
inside 'until [[ -e /run/work/in-use-removed ]]; do sleep 0.2; done' || exit
undo=$(openefs snapshot restore "$fs" in-use | grep -o 'before-restore-.*') || fail "restoring"
inside 'touch /run/work/in-use-restored' || exit
guest_wait client "$holder" 100 || fail "what was in use"

inside 'must rm -r /run/in-use/* && must umount -i -c /run/{stale,mounted,in-use} && must rmdir "$EXPORT/in-use"
  checked "working directories, open files and roots of mounts return without a remount"' || exit
for name in in-use "$undo"; do openefs snapshot delete "$fs" "$name" >/dev/null || fail "deleting $name"; done
