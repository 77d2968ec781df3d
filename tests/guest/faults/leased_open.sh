# A front-end opens files by itself and is killed at once. Another client removes and denies them, and Linux reclaims its opens and reads on.
# quick: cluster
# limit: 300
# targets: cluster
. "$LAB_SOURCE/faults.sh"
need_guest client 0 && need_guest other 1 && need_guest witness 2 || exit
readonly FILES=100 HELD='removed replaced denied'
name=leased-$RANDOM
dir=/mnt/nfs/$name flag=$LAB_DIR/$name

counter() { echo $(($(metric frontend-a "openefs_nfs_$1_opens_total") + 0)); }

guest_exec other "mkdir $dir && cd $dir && for name in $HELD \$(seq $FILES); do echo bytes of \$name >\$name; done" || exit
guest_exec witness "cd $dir && cat $HELD >/dev/null" || exit
# A client that has locked gets no local opens for a while, and a new mount is a new client.
guest_exec client remount_export || exit
before=$(counter local)
# From its third open on, a file would be delegated instead. So each is read once.
for ((i = 1; i <= FILES && $(counter local) == before; i++)); do guest_exec client "cat $dir/$i >/dev/null" || exit; done
(( $(counter local) > before )) || fault_fail "the front-end opens no file by itself"

# Linux has none of the bytes yet.
reader=$(guest_start client "touch $flag.open && chmod 666 $flag.open && cd $dir && as \$ALICE bash -ec '
  exec 7<removed 8<replaced 9<denied; echo | dd of=$flag.open conv=fsync status=none
  until [[ -e $flag.changed ]]; do sleep 0.1; done
  cat <&7; cat <&9; flock -s 8; cat <&8; cat replaced; cat removed denied 2>&1 || true'")
until [[ -s $flag.open ]]; do guest_done client "$reader" && fault_fail "$(guest_wait client "$reader" 1)"; lab_pause 0.01; done
process_signal "$LAB_DIR/cluster/run/frontend-a.pid" KILL
trap 'cluster start frontend-a' EXIT
guest_exec other "cd $dir && rm removed && echo new >new && mv new replaced && chmod 600 denied" || fault_fail "the files cannot be changed"
# The server keeps the files for the reclaim. The witness opens their names by the handles that it has cached.
guest_exec witness "cd $dir && must_fail cat removed && echo line >>replaced" || fault_fail "a removed file can be opened"
cluster start frontend-a
touch "$flag.changed"
said=$(guest_wait client "$reader" "$RECOVERY_LIMIT_S") || fault_fail "the open files were not locked and read: $said"
[[ $said == "bytes of removed
bytes of denied
bytes of replaced
new
line
cat: removed: No such file or directory
cat: denied: Permission denied" ]] || fault_fail "the reader saw: $said"
(( $(counter reclaimed) >= 3 )) || fault_fail "$(counter reclaimed) opens were reclaimed"
guest_stop witness
echo "  checked: local opens outlive their front-end, their names and their modes, and no name leads to a removed file"
