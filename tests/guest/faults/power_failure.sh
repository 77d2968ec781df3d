# The power fails before a client's last opens and closes are synced. Its program goes on, and no write goes astray.
# targets: dev
. "$LAB_SOURCE/faults.sh"
need_guest client 0 || exit
need_guest other 1 || exit
readonly ATTEMPTS=5
openefs() { in_net "$LAB_NET" "$OPENEFS" "$@" --data-dir "$LAB_DIR/dev/data"; }
fs=$(openefs fs list --quiet | head -n 1)

# Opens and closes that are in no log yet are in files that are never synced.
cut_power() {
  target_kill_all && find "$LAB_DIR/dev/data" -name 'volatile-*' -delete && : >"$LAB_DIR/dev/output" && target_start_all
}

# An entry can log them before the power fails. Such an attempt proves nothing.
for ((attempt = 1; ; attempt++)); do
  name=power-failure-$RANDOM
  dir=/mnt/nfs/$name flag=$LAB_DIR/$name
  guest_exec other "mkdir $dir && cd $dir && for name in open upgrade close; do echo old >\$name; done" || exit
  program=$(guest_start client "cd $dir && /usr/bin/python3 -IS \$SUITE/tools/lost_state.py $flag")
  await_flag "$flag.open" client "$program"
  cut_power || fault_fail "the server does not come back"
  state=$(openefs fs locks "$fs") || fault_fail "fs locks: $state"
  guest_exec other -t "$RECOVERY_LIMIT_S" "cd $dir && echo new >new && mv new close" || exit
  touch "$flag.go"
  guest_wait client "$program" "$RECOVERY_LIMIT_S" || fault_fail "the program fails or hangs"
  got=$(guest_exec other "cd $dir && cat open upgrade close | xargs")
  [[ $got == "old client old client new client" ]] || fault_fail "the files have '$got'"
  grep -q "/$name/open\$" <<<"$state" || break
  (( attempt < ATTEMPTS )) || fault_fail "no open was lost in $ATTEMPTS attempts: $state"
done
echo "  checked: writes and locks after a lost open, upgrade and close"
