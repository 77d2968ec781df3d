# Each data node in turn loses its disk under load and is filled again; then the two of a zone at once.
# quick: cluster
# limit: 3600
# targets: cluster
. "$LAB_SOURCE/faults.sh"
is_short && LOAD_PROCESSES=1 LOAD_PAUSE_MS=100  # there is less to copy
readonly REFILL_LIMIT_S=600

# lose_disks NODE...: they are filled again under load, and this ends when everything is whole.
lose_disks() {
  local started=$SECONDS node
  cluster kill "$@" 2>/dev/null
  for node in "$@"; do rm -rf "$LAB_DIR/cluster/data/$node"/*; done
  load_progress 3
  cluster start "$@"
  # Until the map calls it lost it could be taken for whole: the new disk is let in only then.
  for node in "$@"; do await_new_store "$node"; done
  wait_whole "after $* lost their disks" "$REFILL_LIMIT_S"
  note "$*: filled again after $((SECONDS - started)) s, $(($(metric "$1" openefs_datanode_live_bytes) >> 20)) MiB"
}
await_new_store() {
  local deadline=$((SECONDS + RECOVERY_LIMIT_S))
  until [[ $(metric "$1" openefs_datanode_fragments) -gt 0 ]]; do
    (( SECONDS < deadline )) || fault_fail "$1 gets nothing on its new disk"
    sleep 0.2
  done
}

load_start 1 2
load_progress 20
wait_whole "before disks are lost"
disks=(datanode-{a,b,c}{1,2})
is_short && disks=(datanode-b1)
for disk in "${disks[@]}"; do lose_disks "$disk"; done
is_short || lose_disks datanode-a1 datanode-a2
load_stop
load_check checker 0
check_clean
# What was rebuilt is as good as what was there: three nodes of six are enough, whichever they are.
cluster kill datanode-a1 datanode-b2 datanode-c2 2>/dev/null
load_check checker 1
fresh_cluster
echo "  checked: ${#disks[@]} disks were lost one after the other under load and filled again; everything reads right, also from three nodes"
