# Nothing that a client has written stands in clear on any disk or passes so between roles, and a file system waits while its key is disabled.
# quick: cluster
# limit: 900
# targets: cluster
need_guest client 0 || exit
/usr/bin/python3 -c 'import boto3' 2>/dev/null || { echo "python3-boto3 is not installed"; exit 77; }
command -v tcpdump >/dev/null || { echo "tcpdump is not installed"; exit 77; }

openefs() { cluster exec "$OPENEFS" "$@" --config "$LAB_DIR/cluster/nodes/control-a.yaml"; }
fail() { echo "  FAILED: $*"; exit 1; }
in_guest() { guest_exec client -t 300 "$@"; }
export_line=$(openefs access create keys) || fail "no access key"
eval "$export_line"
openefs fs ca >"$LAB_DIR/ca.pem" || fail "no authority"
kms() {  # EXPRESSION of `kms`, a client; [SCHEME]
  cluster exec /usr/bin/python3 -c "import boto3
kms = boto3.client('kms', endpoint_url='${2:-https}://10.77.1.41:2999', region_name='us-east-1', verify='$LAB_DIR/ca.pem')
print($1)"
}

key=$(kms "kms.create_key()['KeyMetadata']['KeyId']") || fail "no master key"
openefs fs create secret --kms-key "$key" >/dev/null || fail "no file system"
id=$(openefs fs describe secret | sed -n 's/^id  *//p')
address=$(openefs fs describe secret | sed -n 's/^az-a .* \([0-9.]*\):\/ .*/\1/p')
# Everything that the zones' bridges carry: what clients say to front-ends and to the API, and what the roles say to each other.
capture=$LAB_DIR/capture
mkdir -p "$capture"
net=$(sed -n 's/^NET=//p' "$LAB_DIR/cluster/settings")
capturing=()
for zone in a b c; do
  nsenter --net="/run/netns/$net-$zone" tcpdump -i br0 -s 0 -B 65536 -w "$capture/$zone" 2>"$capture/$zone.log" &
  capturing+=($!)
done
trap 'kill "${capturing[@]}" 2>/dev/null' EXIT
until (( $(grep -l listening "$capture"/*.log | wc -l) == 3 )); do sleep 0.1; done

text='nobody else writes this text'
secrets='nobody.else|bm9ib2R5IGVsc2Ug'  # the second as KMS carries it, in base64
search_disks() {
  local found
  if found=$(grep -rlaE "$secrets" "$LAB_DIR/cluster/"{data,log}); then fail "in clear: $found"; fi
}
# Linux puts its host name of the time of mounting into the name of the client, which the server keeps with its opens and locks.
in_guest "mkdir -p /mnt/secret && name=\$(hostname) && hostname nobody-else-is-this-client || exit
mount -t nfs4 -o vers=4.2,hard $address:/ /mnt/secret; mounted=\$?
hostname \$name && (( mounted == 0 )) && cd /mnt/secret || exit
for ((i = 0; i < 1000; i++)); do echo '$text' >nobody-else-has-this-name-\$i || exit; done
ln -s nobody-else-links-there link && flock nobody-else-has-this-name-7 mv nobody-else-has-this-name-{7,seven} || exit
yes '$text' | head -c 3M >large && cp large \$EXPORT/in-the-first-file-system && sync && echo 3 >/proc/sys/vm/drop_caches
cmp large <(yes '$text' | head -c 3M)" || fail "writing and reading"
in_guest "python3 -c \"import os; os.setxattr('/mnt/secret/large', 'user.nobody-else-has-this-attribute', b'$text')\"" >/dev/null ||
  fail "setting an extended attribute"
# The lock is held until the new replica is filled, so that the snapshot contains it.
locking=$(guest_start client "lock hold fcntl /mnt/secret/nobody-else-has-this-name-8 -- sh -c 'touch /run/locked; while [ -e /run/locked ]; do sleep 0.2; done'")
guest_exec client -t 60 'until [[ -e /run/locked ]]; do sleep 0.1; done' || fail "locking"
# The cluster's first file system, in which the other cases work.
in_guest "yes '$text' | head -c 3M >\$EXPORT/large-secret && sync" || fail "writing to the first file system"
kms "kms.decrypt(CiphertextBlob=kms.encrypt(KeyId='$key', Plaintext='$text')['CiphertextBlob'])" | grep -q "$text" || fail "KMS"
kms "kms.generate_data_key(KeyId='$key', KeySpec='AES_256')" http 2>&1 | grep -q 'Use https://' || fail "a data key came in clear"
# The Raft logs are searched while they still have these entries, and again at the end.
search_disks
# Writes of up to 16 KiB go through the Raft log, whose front is cut at the second flush of the store, after 32 MiB (flush_log_bytes).
# After these 40 MiB only a snapshot can fill a new replica.
in_guest "yes '$text' | dd of=/mnt/secret/small-writes bs=16k count=2560 iflag=fullblock oflag=direct status=none" || fail "small writes"
cluster kill metadata-b 2>/dev/null
cluster replace metadata-b >"$capture/replaced" 2>&1 || fail "replacing a replica: $(tail -n 3 "$capture/replaced")"
until cluster whole; do sleep 0.2; done
kill -INT "${capturing[@]}"
wait "${capturing[@]}"
group=$(openefs cluster status --json | /usr/bin/python3 -c "import json, sys; print(json.load(sys.stdin)['group_of_file_system']['$id'])")
replica=$(sed -n 's/^node_id: //p' "$LAB_DIR/cluster/nodes/metadata-b.yaml")
grep -qE "raft.snapshot_sent .*group=$group to=$replica " "$LAB_DIR/cluster/log/"metadata-*.log ||
  fail "no snapshot of group $group was sent to node $replica"
in_guest 'rm /run/locked' && guest_wait client "$locking" 60 || fail "unlocking"

search_disks
echo "  checked: no name, no small or large file and no holder of a lock is to be found on any node's disk or in its log"
clients='port 2049'
for zone in a b c; do
  grep -q '^0 packets dropped by kernel' "$capture/$zone.log" || fail "the capture has gaps: $(tail -n 1 "$capture/$zone.log")"
  tcpdump -r "$capture/$zone" -w "$capture/$zone.roles" "not ($clients)" 2>/dev/null || fail "no capture"
  grep -qaE "$secrets" "$capture/$zone.roles" && fail "in clear between roles, in zone $zone"
done
# What the client said to its front-end without TLS shows that the captures hold what was sent.
for said in "$text" nobody-else-{has-this-name,links-there,is-this-client}; do
  grep -qaF "$said" "$capture/a" || fail "the capture misses that the client said '$said'"
done
echo "  checked: nor in $(du -ch "$capture"/*.roles | tail -n 1 | cut -f 1) that the roles said to each other, with the snapshot that filled a new replica"
rm -rf "$capture"

kms "kms.disable_key(KeyId='$key') and ''" >/dev/null || fail "disabling the key"
sleep 3
reading=$(guest_start client "echo 3 >/proc/sys/vm/drop_caches; head -c 28 /mnt/secret/large")
sleep 5
guest_done client "$reading" && fail "it was read without its key"
kms "kms.enable_key(KeyId='$key') and ''" >/dev/null || fail "enabling the key"
[[ $(guest_wait client "$reading" 60) == "$text" ]] || fail "it is not read again"
echo "  checked: a reader waits while the key is disabled"
in_guest "umount /mnt/secret" && openefs fs delete secret --mounted >/dev/null || fail "deleting it"
