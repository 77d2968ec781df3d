# A file system migrates from group to group under two clients, one by NFSv4.0, while leaders and control nodes die: no error, nothing lost, a lock and an unlinked file stay.
# limit: 3600
# targets: cluster
. "$LAB_SOURCE/faults.sh"
quiet_rounds=${MIGRATION_ROUNDS:-20} killing_rounds=${MIGRATION_KILLING_ROUNDS:-3}
is_short && quiet_rounds=3 killing_rounds=1

openefs() { cluster exec "$OPENEFS" "$@" --config "$LAB_DIR/cluster/nodes/control-a.yaml"; }
await() {  # WHAT COMMAND...
  local deadline=$((SECONDS + ${RECOVERY_S:-$RECOVERY_LIMIT_S}))
  until "${@:2}"; do
    (( SECONDS < deadline )) || { cluster status; fault_fail "not yet: $1"; }
    sleep 0.2
  done
}
# Sets fs and from, the group that has it.
is_at_rest() { read -r fs from < <(openefs cluster status 2>/dev/null | sed -n 's/^\(fs-[0-9a-f]*\)  *\([0-9]*\)  *serving  *-$/\1 \2/p'); }
migrate() { openefs cluster migrate "$fs" --group "$@" >"$LAB_DIR/migrate" 2>&1; }
migrate_under_load() {  # MARK
  stall_mark nothing
  await "its group is known" is_at_rest
  load_progress 5
  stall_mark "$1"
  migrate $((from % 3 + 1)) || fault_fail "$(cat "$LAB_DIR/migrate")"
  load_progress 2
}

cluster add metadata-{a,b,c}2
await "the file system is there" is_at_rest
for group in 3 2; do await "group $group takes a file system" migrate $group; done
wait_whole "with six metadata nodes"

LOADS=()
guest_kill client2  # an earlier case has mounted it by NFSv4.1
load_begin client 0
NFS_OPTIONS=${NFS_OPTIONS/vers=4.?/vers=4.0} load_begin client2 1
read -r _ LOAD_DIR LOAD_LOG _ <<<"${LOADS[0]}"
holder=$(guest_start client "cd $LOAD_DIR && echo kept >unlinked && exec 3<unlinked && rm unlinked &&
  \$TOOLS/lock hold fcntl held -- bash -c 'touch $LOAD_LOG.held; until [[ -e $LOAD_LOG.stop ]]; do sleep 1; done' && dd iflag=nocache <&3 status=none | grep -q kept")
until [[ -e $LOAD_LOG.held ]]; do sleep 0.1; done
load_progress 10

for ((round = 0; round < quiet_rounds; round++)); do migrate_under_load migration; done
# Clients do not wait for the rows of opens.
if ! is_short; then
  opener=$(guest_start client "mkdir $LOAD_DIR.many && cd $LOAD_DIR.many && ulimit -n 20000 && for ((i = 0; i < 10000; i++)); do exec {fd}>\$i || exit; done;
    touch $LOAD_LOG.opened; until [[ -e $LOAD_LOG.close ]]; do sleep 1; done; echo last >&\$fd")
  stall_mark nothing
  RECOVERY_S=900 await "10,000 files are open" test -e "$LOAD_LOG.opened"
  for round in 1 2 3; do migrate_under_load with-10000-opens; done
  stall_mark nothing
  touch "$LOAD_LOG.close"
  guest_wait client "$opener" 900 || fault_fail "an open was lost"
fi
for ((round = 0; round < killing_rounds; round++)); do
  for victim in old-leader new-leader control; do
    await "its group is known" is_at_rest
    to=$((from % 3 + 1))
    case $victim in
      old-leader) nodes=$(cluster leader "$from") ;;
      new-leader) nodes=$(cluster leader "$to") ;;
      control) nodes="control-a control-b control-c" ;;
    esac
    stall_mark $victim
    migrate $to --no-wait || fault_fail "$(cat "$LAB_DIR/migrate")"
    sleep 0.$((RANDOM % 10))
    # shellcheck disable=SC2086
    cluster kill $nodes 2>/dev/null && cluster start $nodes
    await "the migration has ended" is_at_rest
    load_progress 5
    wait_whole "after $nodes came back"
  done
done
stall_report

need_guest checker 2 || exit
guest_exec checker "\$TOOLS/lock try fcntl $LOAD_DIR/held"
(( $? == 1 )) || fault_fail "the lock was lost"
load_stop
guest_wait client "$holder" "$RECOVERY_LIMIT_S" || fault_fail "the unlinked file was lost"
load_check checker 2
check_clean
openefs fsck >"$LAB_DIR/fsck" || fault_fail "fsck: $(cat "$LAB_DIR/fsck")"
echo "  checked: everything acknowledged is in group $from, and no other group has rows of it"
fresh_cluster
