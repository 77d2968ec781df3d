# What the fault cases share: a verifying load in a guest, and its check. Sourced by the scripts in faults/.
#
# The load logs every operation and its acknowledgement to the host (tools/load.c). A fault case starts it, breaks things, lets it
# go on for a while, stops it, and has another pair of eyes check everything: a client that has nothing cached.

: "${LOAD_PROCESSES:=3}"
: "${LOAD_MIX:=data}"  # or "appends" or "names"
# Between the operations of each process. A load without pauses takes a whole processor, and all it writes must be moved and checked.
: "${LOAD_PAUSE_MS:=0}"
# How long a client's operations may take to get through after a fault, all retries and elections included.
readonly RECOVERY_LIMIT_S=150

fault_fail() { echo "  FAILED: $*"; exit 1; }
note() { echo "  note: $*"; }

# await_flag FILE GUEST JOB: waits until the job has made this file.
await_flag() {
  local deadline=$((SECONDS + RECOVERY_LIMIT_S))
  until [[ -e $1 ]]; do
    if guest_done "$2" "$3" || (( SECONDS >= deadline )); then guest_wait "$2" "$3" 1; fault_fail "$2 has not made ${1##*/}"; fi
    lab_pause 0.02
  done
}

# load_start INDEX...: boots a client at each of these front-ends and starts the load in it. LOAD_DIR and LOAD_LOG are the first one's.
load_start() {
  local index guest=client
  LOADS=()
  for index in "$@"; do
    load_begin "$guest" "$index"
    guest=client$((${#LOADS[@]} + 1))
  done
  read -r _ LOAD_DIR LOAD_LOG _ <<<"${LOADS[0]}"
  load_progress 3
}
load_begin() {  # GUEST INDEX
  local dir=/mnt/nfs/load-$RANDOM log=$LAB_DIR/load-$RANDOM job
  need_guest "$1" "$2" || exit
  guest_exec "$1" "mkdir $dir" || exit
  job=$(guest_start "$1" "exec \$TOOLS/load run $dir $log 7200 $LOAD_PROCESSES $RANDOM $LOAD_MIX $LOAD_PAUSE_MS")
  LOADS+=("$1 $dir $log $job")
}
each_load() {  # FUNCTION ARGUMENT...: called with GUEST DIR LOG JOB ARGUMENT...
  local load
  # shellcheck disable=SC2086
  for load in "${LOADS[@]}"; do "$1" $load "${@:2}"; done
}

# load_progress N: every process of every load has had N more operations acknowledged; proof that it works, not that time went by.
load_progress() { each_load await_progress "$1"; }
# Logs reach the host only when the guest writes them back. That takes seconds under load, so all are flushed at once.
await_progress() {  # GUEST DIR LOG JOB N
  local guest=$1 job=$4 wanted=$5 logs=() before=() deadline=$((SECONDS + RECOVERY_LIMIT_S)) process
  for ((process = 0; process < LOAD_PROCESSES; process++)); do logs+=("$3.$process"); done
  guest_flush "$guest" "${logs[@]}"
  for process in "${!logs[@]}"; do before+=("$(acknowledged "${logs[process]}")"); done
  for process in "${!logs[@]}"; do
    until (( $(acknowledged "${logs[process]}") >= before[process] + wanted )); do
      guest_done "$guest" "$job" && { guest_wait "$guest" "$job" 1; fault_fail "the load of $guest ended"; }
      (( SECONDS < deadline )) || fault_fail "process $process of the load of $guest stands still since $RECOVERY_LIMIT_S s"
      sleep 0.3
      guest_flush "$guest" "${logs[@]}"
    done
  done
}
acknowledged() { echo $(( $(grep -c '^A' "$1" 2>/dev/null) + 0 )); }  # LOG

# Stops the load in order; every operation it began must have succeeded.
load_stop() {
  each_load ask_to_stop
  each_load await_end
}
ask_to_stop() { touch "$3.stop"; }
await_end() { guest_wait "$1" "$4" "$RECOVERY_LIMIT_S" || fault_fail "the load of $1 failed or hangs"; }

# load_check GUEST INDEX: a client at front-end INDEX that has nothing cached finds everything acknowledged.
load_check() {
  guest_kill "$1"
  need_guest "$1" "$2" || exit
  each_load compare "$1"
}
compare() {  # GUEST DIR LOG JOB CHECKER
  guest_exec "$5" -t $((600 * ${TARGET_SLOWDOWN:-1})) "\$TOOLS/load check $2 $3 $LOAD_PROCESSES" || fault_fail "something acknowledged is missing or wrong"
}

# wait_whole WHEN [SECONDS]: all nodes are up, nothing moves, and what was written without one of them is complete again. Until then
# it survives fewer losses.
# On saturated processors, writes keep leaving their slowest fragment to repair, so the queue is short but seldom empty. Once repair
# has caught up that far under load, the loads pause for it to drain.
wait_whole() {
  local limit=${2:-$RECOVERY_LIMIT_S} deadline next_pause=$((SECONDS + 30))
  deadline=$((SECONDS + limit))
  until cluster whole; do
    (( SECONDS < deadline )) || { cluster status; fault_fail "not whole after $limit s: $1"; }
    if (( SECONDS >= next_pause )) && few_repairs_remain; then
      whole_without_load && return
      next_pause=$((SECONDS + 30))
    fi
    sleep 1
  done
}
few_repairs_remain() {
  openefs_cluster status --json 2>/dev/null | python3 -c 'import json, sys
status = json.load(sys.stdin)
sys.exit(not (status["verdict"] == "healthy" and status["places_moving"] == 0 and 0 < status["repairs_waiting"] < 10))' 2>/dev/null
}
whole_without_load() {
  local deadline=$((SECONDS + 10)) status
  each_load pause_load
  until cluster whole; status=$?; (( status == 0 || SECONDS >= deadline )); do sleep 0.5; done
  each_load resume_load
  return "$status"
}
pause_load() { touch "$3.pause"; }
resume_load() { rm "$3.pause"; }

# The cases that follow want the six data nodes of the beginning, and little data.
fresh_cluster() {
  guest_kill_all
  target_stop
  cat "$LAB_DIR"/cluster/log/*.log >>"$LAB_DIR/earlier.log"  # for check_invariants
  rm -rf "$LAB_DIR/cluster"
  cluster up --openefs "$OPENEFS" --lease-seconds "$LEASE_SECONDS" >/dev/null || fault_fail "no new cluster"
}

data_nodes_down() { openefs_cluster status --json 2>/dev/null | grep -o "\"address\":\"$1[^\"]*\",\"status\":\"down\"" | wc -l; }  # ADDRESS-PREFIX
openefs_cluster() { cluster exec "$OPENEFS" cluster "$@" --config "$LAB_DIR/cluster/nodes/metadata-b.yaml"; }

# metric NODE NAME: the value of one that has no labels, or only its node.
metric() {
  local address
  address=$(sed -n 's/^metrics_listen: //p' "$LAB_DIR/cluster/nodes/$1.yaml")
  cluster exec timeout 5 bash -c "exec 3<>/dev/tcp/${address/:/\/}; printf 'GET /metrics HTTP/1.0\r\n\r\n' >&3; cat <&3" 2>/dev/null |
    sed -n "s/^$2\({[^}]*}\)\? \([0-9]*\).*/\2/p" | head -n 1
}

# Where the front-ends of dev or of the cluster have their metrics, one address a line.
front_end_metrics() {
  if [[ $TARGET == dev ]]; then echo 127.0.0.1:9490; else sed -n 's/^metrics_listen: //p' "$LAB_DIR"/cluster/nodes/frontend-[abc].yaml; fi
}

# Gives the cluster's front-ends a tunnel port, and writes $LAB_DIR/mount.yaml for a guest's relay.
prepare_tunnels() {  # PREFERRED_ZONE
  local zone file control=$LAB_DIR/cluster/nodes/control-a.yaml
  for zone in a b c; do
    file=$LAB_DIR/cluster/nodes/frontend-$zone.yaml
    grep -q ^tunnel_port "$file" && continue
    echo 'tunnel_port: 2050' >>"$file"
    { cluster stop "frontend-$zone" && cluster start "frontend-$zone"; } || fault_fail "no tunnel ports"
  done
  cluster exec "$OPENEFS" fs ca --config "$control" >"$LAB_DIR/mount-ca.pem" || fault_fail "no CA"
  cluster exec "$OPENEFS" access create "tunnel-$RANDOM" --once --config "$control" >"$LAB_DIR/mount.key" || fault_fail "no key"
  cat >"$LAB_DIR/mount.yaml" <<YAML
front_ends: [{address: ${TARGET_ADDRESSES[0]}, az: az-a}, {address: ${TARGET_ADDRESSES[1]}, az: az-b}, {address: ${TARGET_ADDRESSES[2]}, az: az-c}]
az: az-$1
ca: mount-ca.pem
credentials: mount.key
state_dir: /run/relay
YAML
}

# The opens, locks and kept files of the cluster's first file system whose lines match.
state_of() {  # PATTERN
  local listing
  listing=$(cluster exec "$OPENEFS" fs locks "$(head -n 1 "$LAB_DIR/cluster/file-system")" --config "$LAB_DIR/cluster/nodes/control-a.yaml") || return
  grep -E "$1" <<<"$listing" || true
}

# What files refer to, against what data nodes hold, both ways. Status 0: all fragments are there.
fsck_data() { cluster exec "$OPENEFS" fsck --data --config "$LAB_DIR/cluster/nodes/metadata-b.yaml"; }

# How far the background comparison is, at each control node.
comparison_progress() { local zone; for zone in a b c; do metric "control-$zone" openefs_compare_pass_percent; done; }

# Nothing is missing, and nothing is left that nobody refers to. What was removed a moment ago may still be on its way out.
# What a node missed while it was down goes when the comparison gets there. That yields to everything else, and takes minutes on a
# busy machine, so only the time counts in which it does not advance, up to four times the limit.
check_clean() {
  local said progress before='' deadline=$((SECONDS + RECOVERY_LIMIT_S)) latest=$((SECONDS + 4 * RECOVERY_LIMIT_S))
  until said=$(fsck_data) && [[ $said != *"await garbage collection"* ]]; do
    progress=$(comparison_progress)
    [[ $progress == "$before" ]] || before=$progress deadline=$((SECONDS + RECOVERY_LIMIT_S))
    (( SECONDS < deadline && SECONDS < latest )) || fault_fail "fsck --data: $said"
    sleep 2
  done
  note "fsck --data: ${said//$'\n'/; }"
}

# Bytes of fragments on each data node; fails when one has over a tenth more or less than the mean.
check_even() {
  local node
  for node in $(ls "$LAB_DIR/cluster/nodes" | sed -n 's/^\(datanode-.*\)\.yaml/\1/p'); do
    echo "$node $(metric "$node" openefs_datanode_live_bytes)"
  done | awk '
    { name[NR] = $1; bytes[NR] = $2; sum += $2 }
    END {
      for (i = 1; i <= NR; ++i) { share = bytes[i] * NR / sum; if (share > most) most = share; if (!least || share < least) least = share }
      printf "  note: %d data nodes have %d MiB each, from %d %% to %d %% of that\n", NR, sum / NR / 1048576, least * 100, most * 100
      exit !(least >= 0.9 && most <= 1.1)
    }' || fault_fail "data nodes are not evenly loaded"
}

# What happens to the cluster from now on, for stall_report. The guest's clock is the host's.
stall_mark() { echo "$(date +%s%3N) $1" >>"$LAB_DIR/marks"; }

# Per kind of mark: how often, and the longest operation of any load that ended before the next mark, in ms: median of them and worst.
stall_report() { each_load acknowledgements | report_stalls "longest stall"; }
acknowledgements() { grep -h '^A' "$3".[0-9]*; }  # GUEST DIR LOG JOB
report_stalls() {  # WHAT; reads lines "A END_MS DURATION_US"
  cp "$LAB_DIR/marks" "$LAB_DIR/events"
  awk '{ printf "%s %.0f\n", $2, $3 / 1000 }' >>"$LAB_DIR/events"
  sort -n "$LAB_DIR/events" | awk '
    $2 !~ /^[0-9]+$/ { if (kind != "") print kind, longest; kind = $2; longest = 0; next }
    kind != "" && $2 > longest { longest = $2 }
    END { print kind, longest }' | sort -k1,1 -k2,2n | awk -v what="$1" '
    function tell() { if (n) printf "  note: %s, %s (%d times): median %d ms, worst %d ms\n", what, kind, n, all[int((n + 1) / 2)], all[n] }
    $1 != kind { tell(); kind = $1; n = 0 }
    { all[++n] = $2 }
    END { tell() }'
}
