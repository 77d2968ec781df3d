# A file system is restored in place, and the restore undone, under a client with warm caches and open files.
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
enter='mkdir -p "$EXPORT/restore" && cd "$EXPORT/restore" || exit
  describe() { { find . -printf "%p %y %m %n %s %l\n"; find . -type f -exec md5sum {} +; } 2>&1 | sort; }
  # Attributes stay cached for up to a minute.
  becomes() {
    local deadline=$((SECONDS + 90))
    until [[ $(describe) == "$(cat "/run/work/$1")" ]] || ((SECONDS > deadline)); do sleep 1; done
    same "the $1 tree" "$(describe)" "$(cat "/run/work/$1")"
  }
'
inside() { guest_exec client -t 200 "$enter$1"; }

inside 'must mkdir -p outer/inner removed
  for name in kept outer/inner/file removed/file replaced; do echo old >"$name"; done
  head -c 300000 /dev/urandom >large && ln large link && ln -s kept symlink
  rm -f /run/work/opened /run/work/restored
  describe >/run/work/old' || exit
openefs snapshot create "$fs" old >/dev/null || fail "taking the snapshot"
inside 'echo new >kept && echo new >added && truncate -s 5000 large && chmod 600 large
  must rm -r removed link replaced symlink
  must mkdir replaced && must mv outer/inner . && must mv outer inner
  describe >/run/work/new' || exit
holder=$(guest_start client "$enter"'exec 3>>kept 4>>added
  must flock 3 && must flock 4 && touch /run/work/opened
  until [[ -e /run/work/restored ]]; do sleep 0.2; done
  must dd conv=fsync status=none <<<more >&3
  must_fail dd conv=fsync status=none <<<more >&4
  same "a file that stayed open" "$(xargs <kept)" "old more"')
inside 'until [[ -e /run/work/opened ]]; do sleep 0.2; done' || exit

undo=$(openefs snapshot restore "$fs" old | grep -o 'before-restore-.*') || fail "restoring"
inside 'becomes old; touch /run/work/restored' || exit
guest_wait client "$holder" 120 || fail "the open files"
echo "  checked: the old tree returns without a remount, and only files that it lacks go stale"

redo=$(openefs snapshot restore "$fs" "$undo" | grep -o 'before-restore-.*' | tail -n 1)
inside 'becomes new
  cd .. && must rm -r restore
  checked "the restore can be undone"' || exit
for name in old "$undo" "$redo"; do openefs snapshot delete "$fs" "$name" >/dev/null || fail "deleting $name"; done
