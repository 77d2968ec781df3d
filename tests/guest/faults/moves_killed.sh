# Places move between data nodes under load, and whoever takes part is killed in the middle of every step.
# limit: 3600
# targets: cluster
. "$LAB_SOURCE/faults.sh"
is_short && LOAD_PROCESSES=1 LOAD_PAUSE_MS=100  # there is less to copy
readonly MOVE_LIMIT_S=900

steps=(WRITING_BOTH COPYING CLEANING) victims=(from to job leader)
is_short && steps=(COPYING) victims=(to)

# One of zone a's data nodes gives its places to the others there, and takes them back: there is always something to move.
turn_around() {
  if [[ ${draining:-} ]]; then
    openefs_cluster drain --undo --node 1 >/dev/null; draining=''
  else
    openefs_cluster drain --no-wait --node 1 >/dev/null; draining=1
  fi
}
# Sets GIVER and TAKER to the ids of the data nodes of a place that is in this step.
await_step() {
  local deadline=$((SECONDS + MOVE_LIMIT_S)) status
  while true; do
    status=$(openefs_cluster status --json 2>/dev/null)
    if [[ $status =~ \"move\":\"$1\",\"from\":([0-9]+),\"to\":([0-9]+) ]]; then
      GIVER=${BASH_REMATCH[1]} TAKER=${BASH_REMATCH[2]}
      return
    fi
    [[ $status == *'"move"'* ]] || turn_around
    (( SECONDS < deadline )) || fault_fail "no place is seen in step $1"
    lab_pause 0.1
  done
}
data_node_with_id() { basename "$(grep -lx "node_id: $1" "$LAB_DIR"/cluster/nodes/datanode-*.yaml)" .yaml; }
# The node that plays this part now.
who() {
  case $1 in
    from) data_node_with_id "$GIVER" ;;
    to) data_node_with_id "$TAKER" ;;
    job) echo control-a control-b control-c ;;  # whichever of them has the job's lease
    leader) cluster leader 0 ;;
  esac
}

load_start 1 2
load_progress 10
cluster add datanode-a3
for step in "${steps[@]}"; do
  for victim in "${victims[@]}"; do
    await_step "$step"
    # shellcheck disable=SC2046
    set -- $(who "$victim")
    cluster kill "$@" 2>/dev/null
    load_progress 2
    cluster start "$@"
    note "$step: killed $*"
  done
done
[[ ! ${draining:-} ]] || turn_around
wait_whole "after the last kill" "$MOVE_LIMIT_S"
load_stop
load_check checker 0
check_clean
fresh_cluster
echo "  checked: $((${#steps[@]} * ${#victims[@]})) kills in the steps of moves; everything reads right, nothing is left over"
