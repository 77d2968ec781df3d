# Without noresvport, Linux may reconnect from the same port. It gets through although the front-end still has the old connection.
# targets: cluster
. "$LAB_SOURCE/faults.sh"
readonly SERVER=${TARGET_ADDRESSES[0]}
need_guest client 0 || exit
# The guest's source port of its connection in this state.
port_in() { guest_exec client "ss -Htn state $1 dst $SERVER:2049" | sed -n 's/^[^:]*:\([0-9]*\) .*/\1/p'; }

guest_exec client "touch /mnt/nfs/stale-connection" || fault_fail "no mount"
before=$(port_in established)
((before > 0 && before < 1024)) || fault_fail "the source port is '$before'"

trap 'guest_kill client' EXIT  # it can use no other port
guest_exec client "echo $before | tee /proc/sys/sunrpc/min_resvport >/proc/sys/sunrpc/max_resvport" || fault_fail "the port is not fixed"

# Every packet of the guest is lost, also the one that ends its connection.
guest_exec client "ip neigh replace $SERVER lladdr 02:00:00:00:00:99 dev vec0"
job=$(guest_start client "rm /mnt/nfs/stale-connection")
deadline=$((SECONDS + RECOVERY_LIMIT_S))
until after=$(port_in syn-sent); [[ -n $after ]]; do
  ((SECONDS < deadline)) || fault_fail "the guest does not connect again"
  sleep 0.5
done
[[ $after == "$before" ]] || fault_fail "the guest has changed its port from $before to $after"
[[ -n $(ip netns exec "${LAB_NET%-hub}-frontend-a" ss -Htn state established "dport = :$before") ]] ||
  fault_fail "the front-end has no stale connection"

guest_exec client "ip neigh del $SERVER dev vec0"
began=$SECONDS
guest_wait client "$job" "$RECOVERY_LIMIT_S" || fault_fail "the request fails or hangs"
note "the request ended $((SECONDS - began)) s after the network was back"
echo "  checked: a new connection replaces a stale one with the same ports"
