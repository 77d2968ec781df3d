# An evicted client gets EIO under its lost lock and keeps its other files; the client that waited gets the lock.
# targets: dev
openefs() { in_net "$LAB_NET" "$OPENEFS" "$@" --data-dir "$LAB_DIR/dev/data"; }
member() { python3 -c "import json, sys; print(json.load(sys.stdin)$1)"; }
need_guest client 0 || exit
need_guest other 1 || exit
fs=$(openefs fs list --json | member '[0]["FileSystemId"]') || exit

evict_holder() {  # VERSION
  local name=evicted-$RANDOM holder waiter lock i
  local flag=$LAB_DIR/$name
  guest_exec other -t 120 "NFS_OPTIONS=\${NFS_OPTIONS/vers=4.?/vers=$1}; remount_export" || return
  holder=$(guest_start other "cd \$EXPORT && perl -MIO::Handle -e '
    open(F, \"+>\", \"$name\") && flock(F, 2) && syswrite(F, \"held\") && F->sync or die \"lock: \$!\";
    open(U, \"+>\", \"$name.unlocked\") or die \"open: \$!\";
    open(G, \">\", \"$flag.held\"); close(G);
    until (-e \"$flag.taken\") { select(undef, undef, undef, 0.1) }
    syswrite(F, \"late\") && F->sync and die \"wrote without the lock\";
    \$!{EIO} or die \"not EIO: \$!\";
    syswrite(U, \"free\") && U->sync or die \"unlocked file: \$!\"'")
  for ((i = 0; i < 600; i++)); do [[ -e $flag.held ]] && break; sleep 0.1; done
  waiter=$(guest_start client "cd \$EXPORT && \$TOOLS/lock hold flock $name -- touch $flag.taken")
  lock=$(openefs fs locks "$fs" "/$name" | grep '^lock') || { echo "  FAILED: no lock is listed"; return 1; }
  [[ $lock == *"write 0-EOF"*"Linux NFSv$1 "*other*" /$name" ]] || { echo "  FAILED: listed as: $lock"; return 1; }
  [[ ! -e $flag.taken ]] || { echo "  FAILED: the lock does not exclude"; return 1; }
  openefs fs evict "$fs" "$(awk '{print $4}' <<<"$lock")" >/dev/null || return
  guest_wait client "$waiter" 100 && guest_wait other "$holder" 100 || return
  [[ $(guest_exec client "cd \$EXPORT && cat $name $name.unlocked") == heldfree ]] || { echo "  FAILED: wrong contents"; return 1; }
  guest_exec other "cd \$EXPORT && \$TOOLS/lock try flock $name" || return
  echo "  checked: NFSv$1: the waiter gets the lock; the evicted client gets EIO, and can lock anew"
}

evict_holder 4.0 && evict_holder "$(grep -o 'vers=4\..' <<<"$NFS_OPTIONS" | cut -d= -f2)"
status=$?
(( status == 0 )) || guest_kill other  # it may have another version mounted
exit $status
