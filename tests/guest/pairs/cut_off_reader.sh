# A client is cut off with a delegation while another replaces the file. It returns, reaches the new file, and its recovery ends.
# targets: dev cluster
# limit: 600
. "$LAB_SOURCE/faults.sh"
need_guest client 0 || exit
need_guest other $(( ${#TARGET_ADDRESSES[@]} > 1 )) || exit
readonly QUIET_S=6
name=cut-off-$RANDOM
dir=/mnt/nfs/$name second=/mnt/second/$name

in_guest() { guest_exec "$1" -t "$RECOVERY_LIMIT_S" "cd $dir && $2"; }
sent() { guest_exec client "awk '\$1 ~ /^($1):\$/ { sum += \$2 } END { print sum }' /proc/self/mountstats"; }  # PATTERN
set_link() { ip -n "$LAB_NET" link set "$(cat "$(guest_dir client)/tap")" "$@"; }

# A client at rest sends only a SEQUENCE now and then, to renew its lease.
await_rest() {
  local recovery='TEST_STATEID|FREE_STATEID|DELEGRETURN|OPEN|OPEN_NOATTR|EXCHANGE_ID|CREATE_SESSION|BIND_CONN_TO_SESSION'
  local deadline=$((SECONDS + 60)) calls renewals began
  while :; do
    began=$SECONDS calls=$(sent "$recovery") renewals=$(sent SEQUENCE)
    sleep "$QUIET_S"
    calls=$(($(sent "$recovery") - calls)) renewals=$(($(sent SEQUENCE) - renewals))
    (( calls == 0 && renewals <= 2 + 2 * (SECONDS - began) / LEASE_SECONDS )) && return
    (( SECONDS < deadline )) || fault_fail "the client still sends $calls calls of recovery and $renewals SEQUENCE in $QUIET_S s"
  done
}

cut_off() {  # FILE SECONDS: the client has been away for this long when the file is replaced.
  local opens got
  in_guest client "cat $second/$1 >/dev/null && for i in 1 2 3 4; do cat $1 >/dev/null; done" || exit
  opens=$(sent 'OPEN|OPEN_NOATTR')
  in_guest client "cat $1 >/dev/null" || exit
  (( $(sent 'OPEN|OPEN_NOATTR') == opens )) || fault_fail "$1 is not delegated"
  set_link nomaster
  sleep "$2"
  in_guest other "echo new >$1.new && mv $1.new $1" || fault_fail "$1 cannot be replaced"
  set_link master "$LAB_BRIDGE"
  # The client may use its cache until it has reached the server again.
  in_guest client "stat -f . >/dev/null" || fault_fail "the client does not reach the server again"
  await_rest
  got=$(in_guest client "cat $1 $second/$1 | xargs")
  [[ $got == "new new" ]] || fault_fail "the client that has returned reads '$got' from $1"
  in_guest client "echo more >>$1" || exit
  got=$(in_guest other "xargs <$1")
  [[ $got == "new more" ]] || fault_fail "$1 has '$got'"
}

# The client must try its old handle. It would not if it noticed the change of the directory, and it may not after a late recall.
# So it trusts directories for long, and has a second mount with caches of its own and no delegation.
guest_exec client -t 120 "NFS_OPTIONS+=,acdirmin=600,acdirmax=600; remount_export
  mkdir /mnt/second && mount.nfs4 \$(cat /run/nfs-source) /mnt/second -o \$NFS_OPTIONS,nosharecache" || exit
guest_exec other "mkdir $dir && cd $dir && echo old >revoked && echo old >expired" || exit
sleep $((LEASE_SECONDS + 2))  # A file that has just changed is not delegated.
cut_off revoked 0
echo "  checked: after its delegation was revoked the client reaches the new file and comes to rest"
cut_off expired $((2 * LEASE_SECONDS))
echo "  checked: after its lease had expired the client reaches the new file and comes to rest"
guest_kill client  # The next case wants the usual options.
