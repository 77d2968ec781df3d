# Linux opens a leased file, and its front-end is killed at once. The leader knows the open: another client removes the file, and Linux reads on.
# limit: 300
# targets: cluster
. "$LAB_SOURCE/faults.sh"
need_guest client 0 || exit
need_guest other 1 || exit
readonly FILES=40
dir=/mnt/nfs/leased-$RANDOM flag=$LAB_DIR/leased-$RANDOM

cached_reads() { echo $(($(metric frontend-a 'openefs_nfs_lease_reads_total{source="cache"}') + 0)); }

guest_exec other "mkdir $dir && cd $dir && for i in \$(seq $FILES) last; do echo bytes of \$i >\$i; done" || exit
before=$(cached_reads)
# From its third open on, a file would be delegated instead. So each is read once. Each listing asks for the directory's attributes.
for ((i = 1; i <= FILES && $(cached_reads) < before + 2; i++)); do
  guest_exec client "cat $dir/$i >/dev/null && ls $dir >/dev/null" || exit
  sleep 0.3
done
(( $(cached_reads) >= before + 2 )) || fault_fail "the front-end answers no read under a lease"
guest_exec client "cat $dir/[0-9]* >/dev/null" || exit

# Linux has none of the bytes yet.
reader=$(guest_start client "exec 7<$dir/last; touch $flag.open
  until [[ -e $flag.removed ]]; do sleep 0.1; done; flock -s 7 && [[ \$(cat <&7) == 'bytes of last' ]]")
await_flag "$flag.open" client "$reader"
cluster kill frontend-a 2>/dev/null
began=$(date +%s%N)
guest_exec other "rm $dir/last" || fault_fail "the file cannot be removed"
note "the removal took $(( ($(date +%s%N) - began) / 1000000 )) ms"
cluster start frontend-a
touch "$flag.removed"
guest_wait client "$reader" "$RECOVERY_LIMIT_S" || fault_fail "the open file was not locked and read"
echo "  checked: a file that was opened just before its front-end died outlives its name"
