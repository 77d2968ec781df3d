# A zone is lost for good under load, disks and all, and new machines take its place.
# limit: 3600
# targets: cluster
. "$LAB_SOURCE/faults.sh"
readonly REFILL_LIMIT_S=900

load_start 1 2
load_progress 20
wait_whole "before the zone is lost"
cluster kill az-a 2>/dev/null
rm -rf "$LAB_DIR"/cluster/data/*-a*
load_progress 5
until [[ $(data_nodes_down 10.77.1.) == 2 ]]; do sleep 0.3; done
started=$SECONDS
for lost in 1 2; do openefs_cluster remove --lost --node "$lost" || fault_fail "data node $lost cannot be taken out"; done
openefs_cluster status | grep 'az-a needs 2 more data nodes' || fault_fail "status does not say that the zone needs nodes"
cluster add datanode-a3 datanode-a4
cluster forget datanode-a1 datanode-a2 2>/dev/null
cluster replace metadata-a || fault_fail "no new metadata replica"
cluster start frontend-a control-a
wait_whole "after the zone was replaced" "$REFILL_LIMIT_S"
note "the new zone is whole after $((SECONDS - started)) s"
load_progress 5
load_stop
load_check checker 0
check_clean
check_even
cluster kill az-b 2>/dev/null
load_check checker 0
fresh_cluster
echo "  checked: a zone lost for good and replaced under load; everything reads right, also without another zone"
