# The target "max_io": a Max I/O file system of eight shards in four groups, in the cluster of processes. Under every case its shards
# migrate one after the other, and the leader of a group is killed every KILL_EVERY_S seconds (0: never).
. "$LAB_SOURCE/targets/cluster.sh"
: "${KILL_EVERY_S:=10}"
# Migrations and elections take most of a small machine, so the long cases get so many times their limits.
[[ $SET == quick ]] || readonly TARGET_SLOWDOWN=3

openefs() { cluster exec "$OPENEFS" "$@" --config "$LAB_DIR/cluster/nodes/control-a.yaml"; }

target_start() {
  local deadline=$((SECONDS + 150))
  cluster_start && cluster add metadata-a2 >/dev/null && openefs fs create max-io --max-io --shards 8 >"$LAB_DIR/max-io" || return
  mapfile -t TARGET_ADDRESSES < <(sed -n 's/.* \([0-9.]*\):\/ .*/\1/p' "$LAB_DIR/max-io")
  until (( $(openefs cluster status 2>/dev/null | grep -cE '^fs-.* serving +[0-9],[0-9]$') == 4 )); do
    (( SECONDS < deadline )) || return
    sleep 0.5
  done
  churn_start
}

# The job balance_shards undoes every move, by a further one.
keep_migrating() {
  local shard
  while [[ -e $LAB_DIR/churns ]]; do
    shard=$(head -n 1 "$LAB_DIR/max-io")/$((RANDOM % 8))
    openefs cluster migrate "$shard" --group $((RANDOM % 4 + 1))
    sleep 0.5
  done
}

migrations() { grep -c 'is in group [0-9]*$' "$LAB_DIR/churn"; }

keep_killing() {
  local leader
  while (( KILL_EVERY_S )) && sleep "$KILL_EVERY_S" && [[ -e $LAB_DIR/churns ]]; do
    leader=$(cluster leader $((RANDOM % 4 + 1))) && cluster kill "$leader" && echo killed && cluster start "$leader"
  done
}

churn_start() {
  local work
  touch "$LAB_DIR/churns"
  for work in keep_migrating keep_killing; do
    ( trap - EXIT INT TERM; $work ) >>"$LAB_DIR/churn" 2>&1 &
    process_record $! "$LAB_DIR/$work"
  done
}

churn_stop() {
  local work
  rm -f "$LAB_DIR/churns"
  for work in keep_migrating keep_killing; do process_wait_end "$LAB_DIR/$work" 120 || process_signal "$LAB_DIR/$work" KILL; done
}

target_stop() {
  churn_stop
  lab_say "$(migrations) shards were told to migrate and did, $(grep -cx killed "$LAB_DIR/churn") leaders were killed"
  cluster down 2>/dev/null
}
