# Two clients take turns at a random program while a third reads and dies and servers fail: they see what close-to-open promises.
# quick: dev
# limit: 3600
# targets: dev cluster max_io
#
# TURNS_SEED repeats a program of the same set. TURNS_SECONDS is the time after which no round begins, once every fault has struck.
# TURNS_WITHOUT leaves out any of "holders reader faults", to narrow a failure down. A server at an address gets no faults.
# shellcheck disable=SC2317  # serve_driver calls functions by name
. "$LAB_SOURCE/faults.sh"
# A front-end loses its leases after 2.25 s.
readonly PAUSE_S=4
dir=/mnt/nfs/turns-$RANDOM
[[ $TARGET != max_io || $NFS_OPTIONS != *vers=4.0* ]] || fault_fail "Max I/O has no NFSv4.0"

# The driver asks for the following functions by name. They leave their result in $answer.

start_agent() {  # GUEST FRONT_END PORT
  need_guest "$1" $(($2 % ${#TARGET_ADDRESSES[@]})) && guest_exec "$1" -t "$RECOVERY_LIMIT_S" "mkdir -p $dir" || return
  answer=$(sed -n 's|^GUEST_ADDRESS=\(.*\)/.*|\1|p' "$(guest_dir "$1")/config")
  guest_start "$1" "cd $dir && exec /usr/bin/python3 -IS \$SUITE/turns/agent.py $answer $3" >/dev/null
}

# Chooses the victim of the next fault. That can take a second, and the fault must strike at once.
aim() {  # process|front_end|leader FRONT_END RANDOM
  local zones=(a b c) group=1 deadline=$((SECONDS + RECOVERY_LIMIT_S))
  [[ $TARGET != max_io ]] || group=$(($3 % 4 + 1))
  case $1 in
    process) victim=dev ;;
    front_end) victim=frontend-${zones[$2]} ;;
    leader) until victim=$(cluster leader "$group"); do (( SECONDS < deadline )) || return; done ;;
  esac
  answer=$victim victim_pid=$LAB_DIR/cluster/run/$victim.pid
  [[ $victim != dev ]] || victim_pid=$LAB_DIR/dev/pid
  process_alive "$victim_pid"
}
pause_victim() {  # DELAY
  sleep "$1" && process_signal "$victim_pid" STOP && sleep "$PAUSE_S" && process_signal "$victim_pid" CONT
}
kill_victim() {  # DELAY
  sleep "$1" && process_signal "$victim_pid" KILL && process_wait_end "$victim_pid" 10 || return
  if [[ $victim == dev ]]; then : >"$LAB_DIR/dev/output" && target_start_all; else sleep 1 && cluster start "$victim"; fi
}

serve_driver() {
  local request answer victim victim_pid
  while read -r -a request; do
    answer=''
    if "${request[@]}" </dev/null >&2 3>&-; then echo "done $answer" >&3; else echo failed >&3; fi
  done 3<>"$answers"
}

seconds=60 repeats=4
is_short && seconds=0 repeats=1
read -r -a without <<<"${TURNS_WITHOUT:-}"
options=(--seed "${TURNS_SEED:-$((RANDOM << 15 | RANDOM))}" --seconds "${TURNS_SECONDS:-$seconds}" --without "${without[@]}"
  --repeats "$repeats" --lease "$LEASE_SECONDS" --limit "$RECOVERY_LIMIT_S")
case $TARGET in
  dev) options+=(--faults {pause,kill}_process) ;;
  cluster|max_io) options+=(--faults {pause,kill}_{front_end,leader}) ;;
  # Linux's server closes its files in the background, and a removed file can be opened until then.
  *) options+=(--linger 0.1) ;;
esac
if [[ $TARGET == dev || $TARGET == cluster ]]; then
  mapfile -t addresses < <(front_end_metrics)
  options+=(--metrics "${addresses[@]}")
  [[ $NFS_OPTIONS == *vers=4.0* ]] || options+=(--delegations)
fi

# Shards go on migrating, but only this case kills leaders: two that restart one node would start it twice.
if [[ $TARGET == max_io ]]; then churn_stop; KILL_EVERY_S=0 churn_start; fi
answers=$LAB_DIR/turns-$RANDOM
mkfifo "$answers"
in_net "$LAB_NET" python3 -B "$LAB_SOURCE/turns/driver.py" "${options[@]}" <"$answers" | serve_driver
status=${PIPESTATUS[0]}
guest_kill reader
if [[ $TARGET == max_io ]]; then churn_stop; churn_start; fi
exit "$status"
