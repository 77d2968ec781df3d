# A zone's front-ends die or are cut off, one after the other: the next one has their addresses at once; load and a lock go on.
# quick: cluster
# limit: 1800
# targets: cluster
. "$LAB_SOURCE/faults.sh"
command -v python3 >/dev/null || { echo "python3 is not installed"; exit 77; }
faults=(kill cut pause stop kill cut pause kill)
is_short && faults=(kill cut) LOAD_PAUSE_MS=100

openefs() { cluster exec "$OPENEFS" "$@" --config "$LAB_DIR/cluster/nodes/control-a.yaml"; }
address() { openefs fs describe floating | sed -n "s/^$1 .* \([0-9.]*\):\/ .*/\1/p"; }
# The only host that has the address, or nothing while there are two or none, or another zone stands in.
holder() { local all; all=$(cluster holders "$target"); [[ $all == *$'\n'* || $all != frontend-a* ]] || echo "$all"; }
choose_victim() {
  local deadline=$((SECONDS + RECOVERY_LIMIT_S))
  until victim=$(holder); [[ -n $victim ]]; do
    (( SECONDS < deadline )) || fault_fail "held by: $(cluster holders "$target")"
    sleep 0.1
  done
}
silences() { wc -l <"$LAB_DIR/silences"; }
await_answer() {
  local deadline=$((SECONDS + RECOVERY_LIMIT_S))
  until cluster exec python3 "$LAB_SOURCE/tools/answers.py" "$target"; do
    (( SECONDS < deadline )) || fault_fail "nobody answers at $target"
    sleep 0.3
  done
}
await_successor() {  # VICTIM; another zone that stands in would answer too
  local deadline=$((SECONDS + RECOVERY_LIMIT_S))
  until cluster holders "$target" | grep -vx "$1" | grep -q '^frontend-a'; do
    (( SECONDS < deadline )) || fault_fail "the zone's other front-end did not take over from $1"
    sleep 0.3
  done
}
mend() {  # FAULT NODE
  case $1 in
    cut) cluster heal "$2" ;;
    pause) cluster resume "$2" 2>/dev/null ;;
    *) cluster start "$2" ;;
  esac
}
# Status 1: the fault missed, because the front-end mended last took the address back just before it.
inject() {  # FAULT
  local victim before said silent_ms
  choose_victim
  before=$(silences)
  stall_mark "$1"
  said=$(cluster "$1" "$victim" 2>&1) || fault_fail "$1 $victim: $said"
  await_answer
  await_successor "$victim"
  load_progress 3
  silent_ms=$(tail -n "+$((before + 1))" "$LAB_DIR/silences")
  times+=("$1" $silent_ms)
  mend "$1" "$victim"
  load_progress 3  # it takes its part again, perhaps this address
  [[ $1 == stop || -n $silent_ms ]]  # who stops in order is not missed
}

# A node's name can be used again while its deleted network namespace lives on, here through an open descriptor.
cluster add frontend-a2
{ cluster forget frontend-a2 2>/dev/null; cluster add frontend-a2 9<&-; } 9<"/run/netns/${LAB_NET%-hub}-frontend-a2"
openefs fs create floating >/dev/null || fault_fail "no file system"
target=$(address az-a)
TARGET_ADDRESSES+=("$target" "$(address az-b)")
load_start 3
guest_start client "cd $LOAD_DIR && \$TOOLS/lock hold fcntl held -- bash -c 'touch $LOAD_LOG.held; sleep 1000'" >/dev/null
until [[ -e $LOAD_LOG.held ]]; do sleep 0.1; done

touch "$LAB_DIR/silences"
( exec nsenter --net="/run/netns/$LAB_NET" -- python3 "$LAB_SOURCE/tools/answers.py" "$target" "$LAB_DIR/silences" ) &
asking=$!
trap 'kill "$asking"' EXIT
for fault in "${faults[@]}"; do
  inject "$fault" || inject "$fault" || inject "$fault" || fault_fail "$fault never interrupted $target"
done
note "ms for which $target did not answer: ${times[*]}"
stall_report
need_guest other 4 || exit
guest_exec other "\$TOOLS/lock try fcntl $LOAD_DIR/held"
(( $? == 1 )) || fault_fail "the lock was lost with the front-end"
load_stop
load_check checker 4
echo "  checked: the load and a lock outlive ${#faults[@]} front-ends"
# The cases after this one want the cluster as it was.
for guest in client other checker; do guest_kill "$guest"; done
openefs fs delete floating --mounted >/dev/null || fault_fail "deleting"
cluster forget frontend-a2 2>/dev/null
