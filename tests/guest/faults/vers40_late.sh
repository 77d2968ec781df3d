# A front-end loses the metadata nodes, its NFSv4.0 client goes on through another, and it delivers its requests late: none runs again.
# targets: cluster
. "$LAB_SOURCE/faults.sh"
readonly BALANCER_ADDRESS=10.77.0.1 CALLS_PORT=7400
name=late-$RANDOM
dir=/mnt/nfs/$name flag=$LAB_DIR/$name

serve_by() { echo "${TARGET_ADDRESSES[$1]}" >"$flag.new" && mv "$flag.new" "$flag.behind"; }
firewall() { ip netns exec "${LAB_NET%-hub}-frontend-a" nft "$*"; }
await_requests() {  # OPERATOR N: of those that frontend-a has not answered
  local deadline=$((SECONDS + RECOVERY_LIMIT_S))
  until test "$(metric frontend-a openefs_rpc_requests_in_flight)" "$@"; do
    (( SECONDS < deadline )) || fault_fail "the requests of frontend-a are not $*"
    sleep 0.1
  done
}

serve_by 0
( exec nsenter --net="/run/netns/$LAB_NET" -- "$LAB_DIR/bin/balancer" "$BALANCER_ADDRESS" 2049 "$flag.behind" ) &
balancer=$!
trap 'firewall delete table ip late 2>/dev/null; guest_kill late; kill "$balancer"' EXIT
TARGET_ADDRESSES+=("$BALANCER_ADDRESS")
NFS_OPTIONS=${NFS_OPTIONS/vers=4.?/vers=4.0},actimeo=600 need_guest late 3 || exit
need_guest other 1 || exit
program=$(guest_start late "mkdir $dir && cd $dir && /usr/bin/python3 -IS \$SUITE/tools/late_requests.py $flag")
await_flag "$flag.ready" late "$program"
firewall "add table ip late; add chain ip late out { type filter hook output priority 0; }; add rule ip late out tcp dport $CALLS_PORT drop" || exit
touch "$flag.go"
await_requests -ge 4
serve_by 1
await_flag "$flag.done" late "$program"
await_requests -ge 4
firewall delete table ip late || exit
await_requests -eq 0
got=$(guest_exec other "cd $dir && grep . */* | xargs")
[[ $got == "removed/file:new renamed/file:new renamed/other:old truncated/file:new written/file:new" ]] || fault_fail "the files have '$got'"
touch "$flag.end"
guest_wait late "$program" "$RECOVERY_LIMIT_S" || fault_fail "the program fails or hangs"
echo "  checked: a late REMOVE, RENAME, SETATTR and WRITE change nothing"
