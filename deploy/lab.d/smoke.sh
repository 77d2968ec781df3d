# lab smoke: a file system made with Amazon's program is mounted by whom its security group lets in; a real Linux client works while another zone dies, while its own front-ends die, while a zone is cut off, and a
# client with empty caches finds everything afterwards.
# Sourced by deploy/lab. Guests and the load that knows what it was promised come from tests/guest (docs/internals/testing.md).
#
# OPENEFS_DOCKER_NETNS names the network namespace in which Docker's bridges are, when it is not that of this host.

# Repair goes on in the background; this is no judgement about its speed, only the end of waiting for it.
readonly REPAIR_LIMIT_S=180

smoke_note() { echo "  note: $*"; }

# The network namespace of Docker's bridges, by a name that guests can be started in.
smoke_enter_network() {
  if [[ -n ${OPENEFS_DOCKER_NETNS:-} ]]; then LAB_OUTER_NET=$OPENEFS_DOCKER_NETNS; return; fi
  LAB_OUTER_NET=openefs-host-$$
  ip netns attach "$LAB_OUTER_NET" $$ 2>"$LOG" || lab_skip "cannot give Docker's network a name: $(cat "$LOG")"
}

# lab_close calls this.
target_stop() { [[ -n ${OPENEFS_DOCKER_NETNS:-} ]] || ip netns delete "$LAB_OUTER_NET" 2>/dev/null; }

# need_guest NAME INDEX: a client in zone INDEX, mounted through that zone's mount target.
need_guest() {
  LAB_BRIDGE=$(setting BRIDGE_PREFIX)az-${ZONES[$2]} GUEST_NETWORK=$(setting SUBNET).$(($2 + 1))
  local wanted
  wanted=$(mount_address "${ZONES[$2]}"):/
  guest_alive "$1" && guest_exec "$1" -t 20 "mountpoint -q \$EXPORT && grep -qxF '$wanted' /run/nfs-source" && return
  guest_kill "$1"
  guest_boot "$1" && guest_mount "$1" "$wanted"
}

repair_backlog() { ask_cluster cluster status --json 2>/dev/null | sed -n 's/.*"repairs_waiting": *\([0-9]*\).*/\1/p'; }

wait_repaired() {  # SINCE
  local deadline=$((SECONDS + REPAIR_LIMIT_S))
  until [[ $(repair_backlog) == 0 ]]; do
    (( SECONDS < deadline )) || fault_fail "still $(repair_backlog) blobs wait for repair after $REPAIR_LIMIT_S s"
    sleep 1
  done
  smoke_note "it serves and everything is repaired $((SECONDS - $1)) s after it was started"
}

# The zone whose metadata replica leads dies: the worst one. The client is in the next one, and the third is cut off later.
smoke_choose_zones() {
  local leader
  leader=$(command_leader) || exit
  VICTIM=$(($(zone_index "$(node_zone "$leader")") - 1))
  CLIENT=$(((VICTIM + 1) % 3)) THIRD=$(((VICTIM + 2) % 3))
}

# aws, as users of this host call it; older ones do not read where from the environment.
ask_api() { in_net "$LAB_NET" aws --endpoint-url "$AWS_ENDPOINT_URL" --output text "$@"; }

# await_state WANTED ARGUMENT...: until the API describes something as that.
await_state() {
  local wanted=$1 deadline=$((SECONDS + 60)) state
  shift
  until state=$(ask_api "$@") && [[ $state == "$wanted" ]]; do
    (( SECONDS < deadline )) || fault_fail "still '$state', not '$wanted': aws $*"
    sleep 0.3
  done
}

# A file system with a mount target in zone $1 that lets in the address $2 alone; sets FILE_SYSTEM, GROUP and ADDRESS.
smoke_create() {
  local subnet target
  FILE_SYSTEM=$(ask_api efs create-file-system --creation-token "smoke-$$" --query FileSystemId) || fault_fail "no file system"
  await_state available efs describe-file-systems --file-system-id "$FILE_SYSTEM" --query 'FileSystems[0].LifeCycleState'
  subnet=$(ask_api ec2 describe-subnets --filters "Name=availability-zone,Values=az-$1" --query 'Subnets[0].SubnetId') &&
    GROUP=$(ask_api ec2 create-security-group --group-name "smoke-$$" --description "one client" --query GroupId) &&
    ask_api ec2 authorize-security-group-ingress --group-id "$GROUP" --protocol tcp --port 2049 --cidr "$2/32" >/dev/null &&
    target=$(ask_api efs create-mount-target --file-system-id "$FILE_SYSTEM" --subnet-id "$subnet" --security-groups "$GROUP" \
      --query MountTargetId) || fault_fail "no mount target"
  await_state available efs describe-mount-targets --mount-target-id "$target" --query 'MountTargets[0].LifeCycleState'
  ADDRESS=$(ask_api efs describe-mount-targets --mount-target-id "$target" --query 'MountTargets[0].IpAddress')
}

smoke_mount_targets() {
  local zone=${ZONES[CLIENT]} api client
  api=$(command_api "$zone") || exit
  eval "$api"
  need_guest client "$CLIENT" && need_guest stranger "$CLIENT" || exit
  client=$(sed -n 's|^GUEST_ADDRESS=\(.*\)/.*|\1|p' "$(guest_dir client)/config")
  smoke_create "$zone" "$client"
  # Both have the first file system now. The client changes to the new one.
  guest_exec client "must touch \$EXPORT/first && unmount_export && must mount_export $ADDRESS:/ &&
    must_fail test -e \$EXPORT/first && must touch \$EXPORT/second" || fault_fail "the new file system is not one of its own"
  guest_exec stranger 'must rm $EXPORT/first && must_fail test -e $EXPORT/second' || fault_fail "two file systems are one"
  # A connection that is refused ends at once; one that is not would last.
  guest_exec stranger "exec 3<>/dev/tcp/$ADDRESS/2049; timeout 10 cat <&3; (( \$? != 124 ))" || fault_fail "the security group lets in a stranger"
  guest_kill client
  guest_kill stranger
  ask_cluster fs delete "$FILE_SYSTEM" --mounted >/dev/null && ask_api ec2 delete-security-group --group-id "$GROUP" >/dev/null ||
    fault_fail "what was made cannot be deleted"
  echo "  checked: a file system made by aws, mounted through its own mount target by the one client that its security group lets in"
}

smoke_zone_dies() {
  local zone=az-${ZONES[VICTIM]} started
  load_start "$CLIENT"
  command_kill "$zone"
  load_progress 5
  smoke_note "the client of zone ${ZONES[CLIENT]} works without $zone, which led: $(count_missing) nodes are missing"
  load_progress 20
  smoke_note "$(repair_backlog) blobs wait for repair"
  started=$SECONDS
  command_start "$zone"
  wait_serving
  wait_repaired "$started"
  load_progress 5
  load_stop
  load_check checker "$VICTIM"
  echo "  checked: $zone killed under load; everything acknowledged is read through it when it is back"
}

count_missing() { ask_cluster cluster status --json 2>/dev/null | grep -oE '"status":"down"|"answers":false' | grep -c .; }

smoke_front_ends_die() {
  local zone=${ZONES[CLIENT]} front_end
  load_start "$CLIENT"
  for front_end in "frontend-${zone}1" "frontend-${zone}2"; do
    command_kill "$front_end"
    load_progress 5
    command_start "$front_end"
    wait_serving
  done
  for front_end in "frontend-${zone}1" "frontend-${zone}2"; do
    command_drain "$front_end"
    load_progress 5
    command_undrain "$front_end"
  done
  load_stop
  load_check checker "$THIRD"
  echo "  checked: both front-ends of the client's zone killed and drained, one after the other, under load"
}

smoke_cut() {
  local zone=az-${ZONES[THIRD]}
  load_start "$CLIENT"
  command_cut "$zone"
  load_progress 5
  command_heal "$zone"
  load_progress 5
  load_stop
  load_check checker "$THIRD"
  echo "  checked: $zone cut off the backbone under load and healed"
}

smoke() {
  local began=$SECONDS
  rm -f "$LOG"
  . "$REPOSITORY/tests/guest/lab.sh"
  LOG=$(mktemp)
  LAB_BRIDGE=$(setting BRIDGE_PREFIX)az-b GUEST_FIRST_HOST=100 GUEST_PREFIX=24
  (( EUID == 0 )) || lab_skip "guests need root, to be put on Docker's bridges"
  command -v aws >/dev/null || lab_skip "aws is not installed (apt-get install awscli)"
  wait_serving
  smoke_enter_network
  lab_open
  lab_build_tools || exit 1
  smoke_choose_zones
  . "$REPOSITORY/tests/guest/faults.sh"
  smoke_mount_targets
  smoke_zone_dies
  smoke_front_ends_die
  smoke_cut
  echo "smoke: passed in $((SECONDS - began)) s"
}
