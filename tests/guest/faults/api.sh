# File systems, mount targets and access points are made and deleted while API servers, the leader and a zone die: nothing half-made remains.
# quick: cluster
# limit: 1800
# targets: cluster
. "$LAB_SOURCE/faults.sh"
/usr/bin/python3 -c 'import boto3' 2>/dev/null || { echo "python3-boto3 is not installed"; exit 77; }
count=1000
is_short && count=60

export_line=$(cluster exec "$OPENEFS" access create churn --config "$LAB_DIR/cluster/nodes/control-a.yaml") || fault_fail "no access key"
eval "$export_line"
cluster exec "$OPENEFS" fs ca --config "$LAB_DIR/cluster/nodes/control-a.yaml" >"$LAB_DIR/api-ca.pem" || fault_fail "no authority"
AWS_CA_BUNDLE=$LAB_DIR/api-ca.pem cluster exec /usr/bin/python3 "$LAB_SOURCE/tools/churn.py" "$count" https://10.77.{1,2,3}.41:2999 >"$LAB_DIR/churn" 2>&1 &
churn=$!
victims=(control-a "$(cluster leader 0)" control-b az-b control-c)
for ((round = 0; ; round++)); do
  sleep 3
  kill -0 "$churn" 2>/dev/null || break
  victim=${victims[round % ${#victims[@]}]}
  cluster kill "$victim" 2>/dev/null
  sleep 2
  cluster start "$victim" 2>/dev/null
done
wait "$churn" || fault_fail "$(tail -n 5 "$LAB_DIR/churn")"
(( round > 0 )) || fault_fail "it was over before anything died"
wait_whole "after $round kills"
records=$(cluster exec "$OPENEFS" fsck --config "$LAB_DIR/cluster/nodes/metadata-b.yaml" | grep '^records of the API')
[[ $records == *": 0 problems in "* ]] || fault_fail "$records"
check_clean
echo "  checked: $(tail -n 1 "$LAB_DIR/churn"), beside $round kills"
