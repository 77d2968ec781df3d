# A removed membership stops a user behind a delegation, an open file and cached answers of ACCESS, and no other member.
# targets: dev cluster
# shellcheck shell=bash disable=SC2016  # the guest expands its scripts
need_guest client 0 || exit
fail() { echo "  FAILED: $*"; exit 1; }
case $TARGET in
  dev) openefs() { in_net "$LAB_NET" "$OPENEFS" "$@" --data-dir "$LAB_DIR/dev/data"; } ;;
  cluster) openefs() { cluster exec "$OPENEFS" "$@" --config "$LAB_DIR/cluster/nodes/control-a.yaml"; } ;;
esac
fs=$(openefs fs list --quiet | head -n 1) name=revoked-$RANDOM

upload() {  # MEMBERS
  openefs user-groups set --passwd <(printf '%s\n' ann:x:1001:2000::/: bob:x:1002:2000::/:) \
    --group <(printf 'g:x:%s:ann,bob\n' {2000..2019}; echo "project:x:5000:$1") >/dev/null || fail "uploading"
}
inside() {
  guest_exec client -t 120 'as() { setpriv --reuid $1 --regid 2000 --groups $(seq -s, 2000 2019),5000 "${@:2}"; }
    '"mkdir -p \$EXPORT/$name && cd \$_ || exit; $1"
}
opens() { guest_exec client "awk '\$1 ~ /^OPEN(_NOATTR)?:/ { sum += \$2 } END { print sum }' /proc/self/mountstats"; }
await_delegation() {  # UID
  local before
  for _ in {1..20}; do
    before=$(opens)
    inside "as $1 cat delegated delegated delegated" >/dev/null || fail "a member is refused"
    (( $(opens) == before )) && return
  done
  fail "the client gets no delegation"
}

upload ann,bob
openefs fs update "$fs" --user-groups on || fail "turning it on"
inside 'mkdir -m 770 closed; echo plan | tee delegated closed/public >open; chmod 660 delegated open; chgrp 5000 *' || fail "writing"
sleep $((LEASE_SECONDS + 2))  # a file that was just written gets no delegation
inside 'as 1001 cat closed/public' >/dev/null || fail "a member is refused the directory"
await_delegation 1001
inside 'as 1001 bash -c "exec 7>>open; echo >/dev/shm/opened; until [[ -e /dev/shm/removed ]]; do sleep 0.1; done
  ! dd if=/dev/zero count=1 conv=fsync status=none >&7 2>/dev/null"' &
writer=$!
inside 'until [[ -e /dev/shm/opened ]]; do sleep 0.1; done' || fail "opening"

upload bob
sleep 2  # what the manual promises
inside 'touch /dev/shm/removed; as 1001 cat delegated' &>/dev/null && fail "the user opens the delegated file"
wait $writer || fail "the user writes to an open file"
echo "  checked: the delegated file and the open one are refused"

await_delegation 1002
inside 'as 1001 cat delegated' &>/dev/null && fail "the user reads by another member's delegation"
echo "  checked: another member's new delegation admits only members"

inside 'while as 1001 cat closed/public; do sleep 1; done' &>/dev/null || fail "the directory stays open"
inside 'as 1002 cat closed/public' >/dev/null || fail "a member is refused the directory"
echo "  checked: the directory closes when the client looks at it again"

inside 'rm /dev/shm/{opened,removed}'
openefs fs update "$fs" --user-groups off
openefs user-groups set --passwd <(echo root:x:0:0::/:) --group <(echo root:x:0:) --force >/dev/null  # later cases expect no table
