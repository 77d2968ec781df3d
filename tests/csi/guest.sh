# Runs a program in the guest `client` beside an `openefs dev` that has tunnel ports. Sourced in a lab (tests/guest/lab.sh).
#
#   beside_tunnel_ports SECONDS PROGRAM [ARGUMENT...]
#
# The program gets one more argument, a directory with the files ca, controller-key, node-key, addresses and
# administer, which has the URL of administer.py.

beside_tunnel_ports() (
  dir=$(mktemp -d "$LAB_DIR/csi.XXXXXX")
  addresses=(10.77.9.1 10.77.9.2 10.77.9.3)
  administer() { in_net "$LAB_NET" "$OPENEFS" "$@" --data-dir "$dir/data"; }
  for address in "${addresses[@]}"; do ip -n "$LAB_NET" addr replace "$address/16" dev "$LAB_BRIDGE"; done
  setsid nsenter --net="/run/netns/$LAB_NET" -- "$OPENEFS" dev --data-dir "$dir/data" --listen "$(IFS=,; echo "${addresses[*]}")" \
    --tunnel-port 2050 --api-listen "${addresses[2]}:2999" --dns-port 0 --metrics-listen '' </dev/null >"$dir/output" 2>"$dir/log" &
  process_record $! "$dir/pid"
  setsid nsenter --net="/run/netns/$LAB_NET" -- /usr/bin/python3 -B "$LAB_SOURCE/../csi/administer.py" \
    "$OPENEFS" "$dir/data" "${addresses[2]}" </dev/null >"$dir/administer" &
  process_record $! "$dir/administer-pid"
  trap 'process_end "$dir/administer-pid" 20; process_end "$dir/pid" 20' EXIT
  until grep -qs '^export' "$dir/output" && [[ -s $dir/administer ]]; do
    process_alive "$dir/administer-pid" || exit
    process_alive "$dir/pid" || { tail "$dir/log"; exit 1; }
    lab_pause 0.05
  done
  echo "${addresses[*]}" >"$dir/addresses"
  administer fs ca >"$dir/ca" || exit
  for role in controller node; do
    env -C "$LAB_SOURCE/../csi" /usr/bin/python3 -B -c "import driver; print(driver.manual_policy('$role'))" >"$dir/policy" &&
      administer access create "$role" --policy "$dir/policy" >"$dir/$role-key" || exit
  done
  guest_exec client -t "$1" "$(printf '%q ' "${@:2}" "$dir")"
)
