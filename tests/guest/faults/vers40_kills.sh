# kill -9 of leaders and of the front-end under many processes of an NFSv4.0 client: what is sent again happens once.
# limit: 900
# targets: cluster
LOAD_MIX=names LOAD_PROCESSES=12
. "$LAB_SOURCE/faults.sh"
rounds=8

guest_kill client  # an earlier case has mounted it by NFSv4.1
NFS_OPTIONS=${NFS_OPTIONS/vers=4.?/vers=4.0} load_start 0
for ((round = 0; round < rounds; round++)); do
  leader=$(cluster leader) || fault_fail "no leader before the fault"
  for node in "$leader" frontend-a; do
    cluster kill "$node" 2>/dev/null
    cluster start "$node"
    load_progress 5
  done
done
load_stop
load_check checker 1
guest_kill client
echo "  checked: $rounds leaders and $rounds front-ends killed, and no operation failed"
