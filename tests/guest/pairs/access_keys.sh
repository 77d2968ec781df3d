# Who mounts over TLS with an access key has the rights of its user; a certificate that does not hold mounts nothing, and the log says why.
# quick: cluster
# targets: cluster
python3 -c 'import boto3' 2>/dev/null || { echo "python3-boto3 is not installed"; exit 77; }
need_guest client 0 || exit
. "$LAB_SOURCE/tls.sh"
account=000000000000
declare -A keys reasons

become() { eval "${keys[$1]}"; }  # USER: whose access key signs from now on
new_key() { keys[$1]=$(openefs access create "$@") || fail "no access key for $1"; }  # USER [--policy FILE]
new_user() {  # NAME ACTION...: may do only this
  local actions
  actions=$(printf '"elasticfilesystem:%s",' "${@:2}")
  echo "{\"Statement\": {\"Effect\": \"Allow\", \"Resource\": \"*\", \"Action\": [${actions%,}]}}" >"$LAB_DIR/policy"
  new_key "$1" --policy "$LAB_DIR/policy"
}
leave_it_to_users() {
  openefs fs ca >"$LAB_DIR/api-ca.pem"
  AWS_CA_BUNDLE=$LAB_DIR/api-ca.pem cluster exec python3 -c '
import boto3, sys
boto3.client("efs", endpoint_url="https://10.77.1.41:2999", region_name="us-east-1").put_file_system_policy(
    FileSystemId=sys.argv[1], Policy=sys.argv[2])' "$FILE_SYSTEM" \
    "{\"Statement\": {\"Effect\": \"Allow\", \"Principal\": {\"AWS\": \"$account\"}, \"Action\": \"elasticfilesystem:Client*\"}}"
}
wrong_tunnel() { reasons[$1]=$2; tls_tunnel "$1" "${@:3}"; }  # NAME REASON OPTION...: why it will be refused
must_log() {  # TEXT...: one line of the front-end has all of them
  local lines text
  lines=$(grep -F "address=$ADDRESS " "$LAB_DIR/cluster/log/frontend-a.log")
  for text in "$@"; do lines=$(grep -F -- "$text" <<<"$lines"); done
  [[ -n $lines ]] || fail "no line of the front-end's log has: $*"
}

tls_begin keys
other=$(openefs fs list | sed -n 's/^\(fs-[0-9a-f]*\) .*/\1/p' | grep -vx "$FILE_SYSTEM" | head -1)
[[ -n $other ]] || fail "there is no other file system"
# A front-end hears of all this in the order in which it was made: who is let in by the last key meets the policy, too.
new_key owner
become owner
leave_it_to_users || fail "the policy was not taken"
new_user stranger DescribeFileSystems
new_user reader ClientMount
new_user admin ClientMount ClientWrite ClientRootAccess

wrong_tunnel unsigned "no statement allows it"
become stranger
wrong_tunnel stranger "leaves it to the identity's policy, which does not allow it" --iam
become reader
tls_tunnel reader --iam
become admin
tls_tunnel admin --iam
wrong_tunnel foreign "the certificate is for $other, but the address leads to $FILE_SYSTEM" --iam --file-system "$other"
wrong_tunnel old-signature "the signature is older than a day" --iam --signed-hours-ago 25
wrong_tunnel old-certificate "the certificate has expired" --iam --hours-ago 25
AWS_SECRET_ACCESS_KEY=guessed wrong_tunnel guessed "the signature with access key $AWS_ACCESS_KEY_ID is wrong" --iam

tls_mount admin reader || fail "they cannot mount"
in_guest "cd /mnt/tls/admin && touch f && chown 1001 f && chmod 700 f" || fail "the admin is not root"
[[ $(in_guest "cd /mnt/tls/reader; ls; touch g 2>&1; cat f 2>&1") == f*"Read-only file system"*"Permission denied" ]] ||
  fail "the reader may do something else: $(in_guest "cd /mnt/tls/reader; ls -ln; touch g; cat f" 2>&1)"
must_log 'server.mount ' "principal=arn:aws:iam::$account:user/admin" rights=write,root
must_log 'server.mount ' "principal=arn:aws:iam::$account:user/reader" rights=read
echo "  checked: two users on one client, one of them root, the other one a reader and nobody"

said=$(tls_mount "${!reasons[@]}")
for name in "${!reasons[@]}"; do
  grep -q "^$name: .*access denied by server" <<<"$said" || fail "$name is not refused; mount says: $said"
  must_log server.mount_refused "${reasons[$name]}"
done
echo "  checked: ${#reasons[@]} mounts are refused, each for its own reason, which is in the log"
tls_end
