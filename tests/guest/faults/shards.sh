# Two clients write, and move files and directories between the same shards, while front-ends die too: no error, nothing lost or doubled.
# limit: 1500
# quick: max_io
# targets: max_io
. "$LAB_SOURCE/faults.sh"
rounds=${SHARD_ROUNDS:-12}
is_short && rounds=2 LOAD_PAUSE_MS=100

shuffle() { echo "/usr/bin/python3 \$SUITE/tools/shuffle.py $1 /mnt/nfs/shuffled $2 $LAB_DIR/shuffle-$2"; }

# Without kills the case shows what migrations cost, beside times without any.
rest_from_churn() {
  churn_stop
  sleep 4  # the job takes the last migration back
  stall_mark nothing
  sleep 8
  churn_start
}

load_start 0 1
migrations_before=$(migrations)
declare -A jobs
for owner in client{,2}-{1,2}; do jobs[$owner]=$(guest_start "${owner%-*}" "$(shuffle run "$owner")"); done
for ((round = 0; round < rounds; round++)); do
  stall_mark churn
  sleep 8
  load_progress 5
  (( KILL_EVERY_S )) || { rest_from_churn; continue; }
  stall_mark front-end
  victim=frontend-$([[ $((round % 2)) == 0 ]] && echo a || echo b)
  cluster kill "$victim" 2>/dev/null && cluster start "$victim"
  load_progress 5
done
stall_report
for owner in "${!jobs[@]}"; do
  touch "$LAB_DIR/shuffle-$owner.stop"
  guest_wait "${owner%-*}" "${jobs[$owner]}" "$RECOVERY_LIMIT_S" || fault_fail "$owner failed or hangs"
  guest_flush "${owner%-*}" "$LAB_DIR/shuffle-$owner"
  guest_flush "${owner%-*}" "$LAB_DIR/shuffle-$owner.times"
done
cat "$LAB_DIR"/shuffle-*.times | report_stalls "longest call across shards"
is_short || (( $(migrations) > migrations_before )) || fault_fail "no shard has migrated: $(tail -n 3 "$LAB_DIR/churn")"
load_stop
is_short && churn_stop  # migrations slow the checks down
load_check checker 2
for owner in "${!jobs[@]}"; do guest_exec checker "$(shuffle check "$owner")" || fault_fail "the names of $owner are wrong"; done
churn_stop
wait_whole "after the last kill"
fsck_data >"$LAB_DIR/fsck" && openefs fsck >"$LAB_DIR/fsck" || fault_fail "fsck: $(cat "$LAB_DIR/fsck")"
echo "  checked: everything acknowledged is there, once"
churn_start
