# A data node loses segment files while it is stopped: nobody is told, yet what was in them is missed, rebuilt, and as good as before.
# limit: 900
# targets: cluster
. "$LAB_SOURCE/faults.sh"

times_missed() { cat "$LAB_DIR"/cluster/log/control-*.log | grep -c 'control.compare.fragments_missing'; }
is_reconciled() { [[ $(openefs_cluster status --json) == *'"unreconciled_data_nodes":[]'* ]]; }

load_start 1
load_progress 60
load_stop
wait_whole "before segment files are lost"
check_clean

cluster stop datanode-b1
until [[ $(data_nodes_down 10.77.2.21) == 1 ]]; do sleep 0.3; done
said=$(fsck_data)
(( $? == 2 )) || fault_fail "fsck --data with a node down: $said"
segments=("$LAB_DIR"/cluster/data/datanode-b1/segments/*)
rm -f "${segments[0]}" || exit
missed_before=$(times_missed)
cluster start datanode-b1
until [[ $(data_nodes_down 10.77.2.21) == 0 ]]; do sleep 0.3; done

# Nothing but the background comparison looks for it: fsck would queue what it finds for repair itself.
deadline=$((SECONDS + 3 * RECOVERY_LIMIT_S))
until (( $(times_missed) > missed_before )) && is_reconciled; do
  (( SECONDS < deadline )) || fault_fail "nobody has compared what datanode-b1 holds since it is back"
  sleep 0.3
done
wait_whole "after segment files were lost"
check_clean

# Three nodes of six are just enough, and the one that had lost its fragments is one of them.
cluster kill datanode-a1 datanode-a2 datanode-c1 2>/dev/null
load_check checker 1
cluster start datanode-a1 datanode-a2 datanode-c1
echo "  checked: lost segment files were missed and rebuilt, and everything reads right from the rebuilt fragments"
