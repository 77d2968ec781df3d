# Two clients: one opens a file again and again and asks nobody any more; the other writes, and the first sees the new bytes.
# targets: dev cluster ganesha
need_guest client 0 || exit
need_guest other $(( ${#TARGET_ADDRESSES[@]} > 1 )) || exit
readonly READS=200
dir=/mnt/nfs/delegations-$RANDOM

in_guest() { guest_exec "$1" -t 120 "cd $dir && $2"; }
must() { in_guest "$@" || { echo "  FAILED in $1: $2"; exit 1; }; }
# How many requests of a kind a guest's mount has sent.
sent() { guest_exec client "awk '\$1 == \"$1:\" { print \$2 }' /proc/self/mountstats"; }
read_must() {  # WANTED
  local got
  got=$(in_guest client "cat file")
  [[ $got == "$1" ]] || { echo "  FAILED: read '$got', wanted '$1'"; exit 1; }
}

guest_exec other "mkdir $dir" || exit
must other "echo old >file"
sleep $((LEASE_SECONDS + 2))  # a file that was just written is likely to be written again
must client "for i in 1 2 3 4; do cat file >/dev/null; done"

opens=$(sent OPEN) reads=$(sent READ) closes=$(sent CLOSE)
must client "for ((i = 0; i < $READS; i++)); do read -r line <file; [[ \$line == old ]] || exit 1; done"
opens=$(( $(sent OPEN) - opens )) reads=$(( $(sent READ) - reads )) closes=$(( $(sent CLOSE) - closes ))
(( opens + reads + closes == 0 )) ||
  { echo "  FAILED: $READS times opened and read took $opens OPEN, $reads READ, $closes CLOSE"; exit 1; }
echo "  checked: $READS times opened and read without OPEN, READ or CLOSE"

for round in 1 2 3; do
  took=$(in_guest other "began=\$(date +%s%N); exec 7>>file; echo \$(( (\$(date +%s%N) - began) / 1000000 )); echo round $round >file")
  (( took < 1000 * LEASE_SECONDS / 2 )) || { echo "  FAILED: the other's OPEN took $took ms"; exit 1; }
  read_must "round $round"
  echo "  note: an OPEN for writing took $took ms"
  (( round == 3 )) && break
  sleep $((LEASE_SECONDS + 2))
  must client "for i in 1 2 3 4; do cat file >/dev/null; done"
done
echo "  checked: the new bytes are read after each write"

sleep $((LEASE_SECONDS + 2))
must client "for i in 1 2 3 4; do cat file >/dev/null; done; exec 7<file; touch opened; until [[ -e go ]]; do sleep 0.1; done; cat <&7 >kept" &
must other "until ls | grep -qx opened; do sleep 0.1; done; rm file; touch go"
wait $! || exit
[[ $(in_guest other "cat kept") == "round 3" ]] || { echo "  FAILED: a file that was open by a delegation is lost"; exit 1; }
echo "  checked: what is open by a delegation alone outlives its name"
