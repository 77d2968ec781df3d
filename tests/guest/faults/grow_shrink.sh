# The cluster grows from six data nodes to twelve and shrinks to the six new ones, under load.
# quick: cluster
# limit: 3600
# targets: cluster
. "$LAB_SOURCE/faults.sh"
is_short && LOAD_PROCESSES=1 LOAD_PAUSE_MS=100  # there is less to copy
readonly MOVE_LIMIT_S=1200

new=(datanode-{a,b,c}{3,4}) old=(datanode-{a,b,c}{1,2}) old_ids=(1 2 3 4 5 6)
is_short && new=(datanode-a3) old=(datanode-a1) old_ids=(1)

load_start 1 2
load_progress 20
wait_whole "before the cluster grows"
started=$SECONDS
cluster add "${new[@]}"
load_progress 5
wait_whole "after ${#new[@]} data nodes were added" "$MOVE_LIMIT_S"
note "the load is even again $((SECONDS - started)) s after ${#new[@]} data nodes were added"
is_short || check_even

started=$SECONDS
for id in "${old_ids[@]}"; do openefs_cluster drain --no-wait --node "$id" >/dev/null || fault_fail "cannot drain data node $id"; done
for id in "${old_ids[@]}"; do openefs_cluster drain --node "$id" >/dev/null || fault_fail "data node $id is not drained"; done
note "${#old[@]} data nodes are empty after $((SECONDS - started)) s"
for id in "${old_ids[@]}"; do openefs_cluster remove --node "$id" || fault_fail "cannot remove data node $id"; done
cluster forget "${old[@]}" 2>/dev/null
load_progress 5
wait_whole "after ${#old[@]} data nodes were removed" "$MOVE_LIMIT_S"
load_stop
load_check checker 0
check_clean
is_short || check_even
fresh_cluster
echo "  checked: ${#new[@]} data nodes added and ${#old[@]} others drained and removed under load; everything reads right, nothing is left over"
