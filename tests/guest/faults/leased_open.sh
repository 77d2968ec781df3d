# A front-end opens files for Linux under its leases and is killed before the leader knows. Another client removes them, and Linux reads on.
# limit: 300
# targets: cluster
. "$LAB_SOURCE/faults.sh"
need_guest client 0 || exit
need_guest other 1 || exit
readonly FILES=40
dir=/mnt/nfs/leased-$RANDOM flag=$LAB_DIR/leased-$RANDOM

events() { metric frontend-a "openefs_nfs_lease_events_total{event=\"$1\"}"; }

guest_exec other "mkdir $dir && cd $dir && for i in \$(seq $FILES) last; do echo bytes of \$i >\$i; done" || exit
# From its third open on, a file would be delegated instead. So each is read once.
for ((i = 1; i <= FILES && $(events open) + 0 < 2; i++)); do
  guest_exec client "cat $dir/$i >/dev/null" || exit
  sleep 0.3
done
(( $(events open) >= 2 )) || fault_fail "the front-end opens no file itself"

# The first open keeps the session checked, so that the front-end makes the second. Linux has none of the bytes yet.
reader=$(guest_start client "cat $dir/$FILES >/dev/null; exec 7<$dir/last; touch $flag.open
  until [[ -e $flag.removed ]]; do sleep 0.1; done; flock -s 7 && [[ \$(cat <&7) == 'bytes of last' ]]")
until [[ -e $flag.open ]]; do sleep 0.02; done
cluster kill frontend-a 2>/dev/null
began=$(date +%s%N)
guest_exec other "rm $dir/last" || fault_fail "the file cannot be removed"
note "the removal took $(( ($(date +%s%N) - began) / 1000000 )) ms"
cluster start frontend-a
touch "$flag.removed"
guest_wait client "$reader" "$RECOVERY_LIMIT_S" || fault_fail "the open file was not locked and read"
echo "  checked: a file that only a dead front-end knew to be open outlives its name"
