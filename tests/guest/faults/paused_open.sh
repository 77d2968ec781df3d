# A front-end is paused just after it has opened leased files for reading. A lock upgrade and a write then work, and no open stays.
# quick: cluster
# targets: cluster
. "$LAB_SOURCE/faults.sh"
need_guest client 0 || exit
need_guest other 1 || exit
readonly PAUSE_S=3 LIMIT_S=60
name=paused-open-$RANDOM
dir=/mnt/nfs/$name flag=$LAB_DIR/$name
read -r fs _ <"$LAB_DIR/cluster/file-system"

guest_exec other "mkdir $dir && cd $dir && for name in warm-{1..15} upgrade write warm-{16..30}; do echo old >\$name; done" || exit
sleep 1  # A file that has just changed is not leased.
program=$(guest_start client "cd $dir && /usr/bin/python3 -IS \$SUITE/tools/upgrade_opens.py $flag")
await_flag "$flag.open" client "$program"
cluster pause frontend-a || exit
sleep "$PAUSE_S"
cluster resume frontend-a
sleep 1  # The leader ends the front-end's leases.
touch "$flag.go"
guest_wait client "$program" "$LIMIT_S" || fault_fail "the lock upgrade or the write fails or hangs"
got=$(guest_exec other "cd $dir && cat upgrade write | xargs")
[[ $got == "new new" ]] || fault_fail "the files have '$got'"
deadline=$((SECONDS + LIMIT_S))
list_state() { cluster exec "$OPENEFS" fs locks "$fs" --config "$LAB_DIR/cluster/nodes/control-a.yaml"; }
while state=$(list_state) || fault_fail "fs locks: $state"; grep -q "^open .*/$name/" <<<"$state"; do
  (( SECONDS < deadline )) || fault_fail "opens stay after their close: $state"
  sleep 0.5
done
echo "  checked: a lock upgrade and a write after a pause of $PAUSE_S s, and no open stays"
