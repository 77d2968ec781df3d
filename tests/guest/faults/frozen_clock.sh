# A front-end, or the leader, is frozen together with its clock while files are rewritten. Whoever opens them next reads the new bytes.
# limit: 600
# targets: cluster
. "$LAB_SOURCE/faults.sh"
need_guest client 0 || exit
need_guest other 1 || exit
readonly ROUNDS=5 FILES=20 FROZEN_S=6
"$LAB_COMPILER" -O2 -Wall -Wextra -shared -fPIC -o "$LAB_DIR/frozen_clock.so" "$LAB_SOURCE/frozen_clock.c" || exit

for node in frontend-a metadata-{a,b,c}; do
  : >"$LAB_DIR/$node.lost"
  cluster stop "$node" 2>/dev/null
  FROZEN_CLOCK=$LAB_DIR/$node.lost LD_PRELOAD=$LAB_DIR/frozen_clock.so cluster start "$node"
done
wait_whole "after the restarts"

# The readers' requests are waiting when the node thaws. For its clock, less than a second has passed.
rewrite_while_frozen() {  # NODE
  local node=$1 dir readers got thaw_ms tries
  # Each try has new files. A second read would earn delegations, under which the client asks no server.
  for ((tries = 0; tries == 0 || $(metric frontend-a openefs_nfs_leased_blocks) == 0; tries++)); do
    ((tries < 30)) || fault_fail "the front-end holds no lease"
    dir=/mnt/nfs/frozen-$RANDOM$RANDOM
    guest_exec other "mkdir $dir && cd $dir && for i in \$(seq $FILES); do echo old >\$i; done" || exit
    sleep 1.5  # A file that has just changed is not leased.
    guest_exec client "cd $dir && for i in *; do cat \$i; sleep 0.05; done >/dev/null" || exit
  done
  cluster pause "$node" 2>/dev/null || exit
  thaw_ms=$(($(date +%s%3N) + FROZEN_S * 1000))
  guest_exec other "cd $dir && for i in *; do echo new >\$i; done" || exit
  readers=$(guest_start client "cd $dir && for i in \$(seq $FILES); do cat \$i & done; wait")
  until (( $(date +%s%3N) >= thaw_ms - 100 )); do lab_pause 0.02; done
  truncate -s "+$((FROZEN_S + ($(date +%s%3N) + 200 - thaw_ms) / 1000))" "$LAB_DIR/$node.lost"
  lab_pause 0.1
  cluster resume "$node" 2>/dev/null
  got=$(guest_wait client "$readers" "$RECOVERY_LIMIT_S" && guest_exec client "cat $dir/*") || fault_fail "the readers fail or hang"
  (( $(grep -cx new <<<"$got") == 2 * FILES )) || fault_fail "after $node was frozen: $(sort <<<"$got" | uniq -c | xargs)"
}

for ((round = 0; round < ROUNDS; round++)); do
  rewrite_while_frozen frontend-a
  leader=$(cluster leader) || fault_fail "no leader before the fault"
  rewrite_while_frozen "$leader"
done
fresh_cluster
echo "  checked: $ROUNDS frozen front-ends and $ROUNDS frozen leaders, and no old bytes after an open"
