# A client that waits for a lock through another front-end does not poll, and is told when the lock is free.
# quick: dev
# targets: dev cluster max_io
. "$LAB_SOURCE/faults.sh"
need_guest client 0 || exit
need_guest other $(( ${#TARGET_ADDRESSES[@]} > 1 )) || exit
# Unless the server promises CB_NOTIFY_LOCK, Linux asks again at least twice in this time. If it does, Linux asks after 30 s,
# so a waiter that has the lock within the limit was told.
readonly HOLD_S=4 LIMIT_S=20
kinds=(fcntl flock)
is_short && kinds=(flock)

locks_sent() { guest_exec other "awk '\$1 == \"LOCK:\" { sum += \$2 } END { print sum }' /proc/self/mountstats"; }

for kind in "${kinds[@]}"; do
  file=/mnt/nfs/lock-waiter-$RANDOM flag=$LAB_DIR/lock-waiter-$RANDOM
  holder=$(guest_start client "\$TOOLS/lock hold $kind $file -- bash -c 'touch $flag.held
    until [[ -e $flag.release ]]; do sleep 0.1; done; echo \$EPOCHREALTIME'")
  await_flag "$flag.held" client "$holder"
  before=$(locks_sent)
  waiter=$(guest_start other "\$TOOLS/lock hold $kind $file -- bash -c 'echo \$EPOCHREALTIME'")
  deadline=$((SECONDS + RECOVERY_LIMIT_S))
  until refused=$(locks_sent); (( refused > before )); do (( SECONDS < deadline )) || fault_fail "the waiter asks for no lock"; done
  sleep "$HOLD_S"
  polls=$(($(locks_sent) - refused))
  guest_done other "$waiter" && fault_fail "the $kind lock does not exclude"
  touch "$flag.release"
  released=$(guest_wait client "$holder" "$RECOVERY_LIMIT_S") || fault_fail "the holder: $released"
  taken=$(guest_wait other "$waiter" "$LIMIT_S") || fault_fail "the waiter was not told of the release: $taken"
  note "$kind: the waiter had the lock $(((${taken/./} - ${released/./}) / 1000)) ms after the release"
  (( polls < 2 )) || fault_fail "the waiter for a $kind lock asked $polls more times in $HOLD_S s"
done
echo "  checked: a waiter sleeps until the server says that the lock is free (${kinds[*]})"
