# The lab's side of a driver (turns/lab.py). Sourced by faults/turns.sh and faults/idle_opens.sh.
# shellcheck shell=bash
# shellcheck disable=SC2317  # serve_driver calls functions by name
# shellcheck source=/dev/null
. "$LAB_SOURCE/faults.sh"
folder=turns-$RANDOM

# The driver asks for the following functions by name. They leave their result in $answer.

start_agent() {  # GUEST FRONT_END PORT
  need_guest "$1" $(($2 % ${#TARGET_ADDRESSES[@]})) && start_agent_in "$1" /mnt/nfs "$3"
}
start_agent_in() {  # GUEST MOUNT_POINT PORT
  guest_exec "$1" -t "$RECOVERY_LIMIT_S" "mkdir -p $2/$folder" || return
  answer=$(sed -n 's|^GUEST_ADDRESS=\(.*\)/.*|\1|p' "$(guest_dir "$1")/config")
  guest_start "$1" "cd $2/$folder && exec /usr/bin/python3 -IS \$SUITE/turns/agent.py $answer $3" >/dev/null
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
# A front-end loses its leases after 2.25 s.
pause_victim() {  # DELAY [SECONDS]
  sleep "$1" && process_signal "$victim_pid" STOP && sleep "${2:-4}" && process_signal "$victim_pid" CONT
}
kill_victim() {  # DELAY [SECONDS_DOWN]
  sleep "$1" && process_signal "$victim_pid" KILL && process_wait_end "$victim_pid" 10 || return
  if [[ $victim == dev ]]; then : >"$LAB_DIR/dev/output" && target_start_all; else sleep "${2:-1}" && cluster start "$victim"; fi
}

serve_driver() {  # PIPE
  local request answer victim victim_pid
  while read -r -a request; do
    answer=''
    if "${request[@]}" </dev/null >&2 3>&-; then echo "done $answer" >&3; else echo failed >&3; fi
  done 3<>"$1"
}

# Adds the options that follow from the target.
run_driver() {  # PROGRAM OPTION...
  local addresses answers=$LAB_DIR/turns-$RANDOM
  local options=(--seed "${TURNS_SEED:-$((RANDOM << 15 | RANDOM))}" --lease "$LEASE_SECONDS" --limit "$RECOVERY_LIMIT_S")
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
  mkfifo "$answers"
  # shellcheck disable=SC2094  # it is a pipe
  in_net "$LAB_NET" python3 -B "$LAB_SOURCE/turns/$1" "${options[@]}" "${@:2}" <"$answers" | serve_driver "$answers"
  return "${PIPESTATUS[0]}"
}
