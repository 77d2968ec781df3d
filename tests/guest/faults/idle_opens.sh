# Two clients take turns, and a third holds idle descriptors that a front-end opened by itself: all outlive faults, removals and chmod.
# limit: 7200
# targets: dev cluster
#
# TURNS_SEED and TURNS_SECONDS are as for the case turns. A server at an address gets no faults.
# shellcheck shell=bash
# shellcheck disable=SC2317,SC2034,SC2154  # serve.sh calls functions by name, and has their variables
# shellcheck source=/dev/null
. "$LAB_SOURCE/turns/serve.sh"
[[ $NFS_OPTIONS != *vers=4.0* ]] || { echo "NFSv4.0 has no local opens"; exit 77; }

# A second mount that is an NFS client of its own: through a tunnel, or else with the other minor version.
start_second_agent() {  # GUEST CONNECTIONS PORT
  local version=4.1 command
  if [[ $TARGET == cluster ]]; then
    command="$OPENEFS mount $(head -n 1 "$LAB_DIR/cluster/file-system") /mnt/second -o config=$LAB_DIR/mount.yaml,nconnect=$2"
  else
    [[ $NFS_OPTIONS != *vers=4.1* ]] || version=4.2
    command="mount.nfs4 ${TARGET_ADDRESSES[-1]}:$TARGET_EXPORT /mnt/second -o ${NFS_OPTIONS/vers=4.?/vers=$version},nconnect=$2"
  fi
  guest_exec "$1" -t "$RECOVERY_LIMIT_S" "mkdir /mnt/second && $command" && start_agent_in "$1" /mnt/second "$3"
}

# The leader finds a request of the victim, and runs it when the victim is dead.
stop_leader() {  # NODE
  leader_pid=$LAB_DIR/cluster/run/$1.pid
  process_signal "$leader_pid" STOP
}
kill_victim_before_leader() {  # SECONDS_DOWN
  process_signal "$victim_pid" KILL
  process_signal "$leader_pid" CONT
  kill_victim 0 "$1"
}

# Nothing stays open or locked. Delegations may stay, and so may the files that were kept for a reclaim.
await_no_state() {
  local left deadline=$((SECONDS + RECOVERY_LIMIT_S))
  [[ $TARGET == cluster ]] || return 0
  until left=$(state_of '^(open|lock) ') && [[ -z $left ]]; do
    (( SECONDS < deadline )) || { echo "$left"; return 1; }
    sleep 1
  done
}

guest_kill_all  # A client that has locked gets no local opens for a while, and the opens of other cases would be counted.
[[ $TARGET != cluster ]] || prepare_tunnels b
run_driver idle.py --seconds "${TURNS_SECONDS:-0}" --repeats 1 --without reader
status=$?
for guest in other idle; do
  (( status == 0 )) || ! guest_alive "$guest" || guest_exec "$guest" -t 5 'dmesg | grep -iE "nfs|hung" | grep -v Register | tail -5' | sed "s/^/  $guest: /"
done
(( status != 0 )) || { guest_kill idle; guest_kill reader; }
exit "$status"
