# Two file systems in groups of their own, which move between metadata nodes while leaders and a zone die: no error, nothing lost, a lock stays.
# limit: 2400
# targets: cluster
. "$LAB_SOURCE/faults.sh"
rounds=(3 4 5)
is_short && rounds=(3)

openefs() { cluster exec "$OPENEFS" "$@" --config "$LAB_DIR/cluster/nodes/control-a.yaml"; }
address() { openefs fs describe "$1" | sed -n "s/^$2 .* \([0-9.]*\):\/ .*/\1/p"; }
group_of() { openefs cluster status --json | sed -n "s/.*\"$(openefs fs describe "$1" | grep -om1 'fs-[0-9a-f]*')\":\([0-9]*\).*/\1/p"; }
id_of() { sed -n 's/^node_id: //p' "$LAB_DIR/cluster/nodes/$1.yaml"; }
await_groups_on() {  # NODE
  local deadline=$((SECONDS + RECOVERY_LIMIT_S))
  until openefs cluster status --json 2>/dev/null | grep -qE "\"voters\":\[[0-9,]*$(id_of "$1")"; do
    (( SECONDS < deadline )) || { cluster status; fault_fail "$1 gets no group"; }
    sleep 0.5
  done
  wait_whole "after $1 came"
}
break_and_mend() {  # MARK NODE-OR-ZONE
  stall_mark "$1"
  cluster kill "$2" 2>/dev/null
  load_progress 10
  cluster start "$2"
  wait_whole "after $2 was killed"
}

cluster add metadata-{a,b,c}2
for zone in a b c; do await_groups_on "metadata-${zone}2"; done
openefs fs create six --metadata-replicas 6 >/dev/null && openefs fs create three >/dev/null || fault_fail "no file systems"
TARGET_ADDRESSES+=("$(address six az-a)" "$(address three az-a)" "$(address six az-b)" "$(address three az-b)")
load_start 3 4
guest_start client "cd $LOAD_DIR && \$TOOLS/lock hold fcntl held -- bash -c 'touch $LOAD_LOG.held; sleep 2000'" >/dev/null
until [[ -e $LOAD_LOG.held ]]; do sleep 0.1; done

for round in "${rounds[@]}"; do
  old=metadata-a$((round - 1))
  stall_mark move
  cluster add "metadata-a$round"
  await_groups_on "metadata-a$round"
  openefs cluster remove-replica --node "$(id_of "$old")" >/dev/null || fault_fail "$old stays"
  cluster forget "$old" 2>/dev/null
  load_progress 10
  for name in six three; do break_and_mend leader "$(cluster leader "$(group_of $name)")"; done
done
break_and_mend zone az-c
stall_report

need_guest checker 5 || exit
guest_exec checker "\$TOOLS/lock try fcntl $LOAD_DIR/held"
(( $? == 1 )) || fault_fail "the lock was lost"
load_stop
both=("${LOADS[@]}")
for index in 0 1; do LOADS=("${both[index]}"); load_check checker $((5 + index)); done
fsck_data >/dev/null && openefs fsck >/dev/null || fault_fail "fsck: $(fsck_data; openefs fsck)"
echo "  checked: everything acknowledged is in groups $(group_of six) and $(group_of three)"
fresh_cluster
