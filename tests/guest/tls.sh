# Mounts over TLS as amazon-efs-utils makes them: certificates that say what is mounted and by whom, and tunnels that show them.
# Sourced by the scripts in pairs/ that need it; the client is the guest `client`.
#
#   tls_begin NAME [OPTION...]   makes a file system; FILE_SYSTEM is its id, ADDRESS its mount target in the first zone
#   tls_tunnel NAME OPTION...    a tunnel of this name, with a certificate of these options (tools/efs_certificate.py)
#   tls_mount NAME...            mounts through these tunnels on /mnt/tls/NAME; all of them have been made before the first is used
#   tls_end                      unmounts, and deletes the file system

[[ -x $(command -v stunnel4) && -x $(command -v openssl) ]] || { echo "stunnel4 or openssl is not installed"; exit 77; }
readonly FIRST_TUNNEL_PORT=20049
declare -A TUNNELS=()  # the port of each

fail() { echo "  FAILED: $*"; exit 1; }
openefs() { cluster exec "$OPENEFS" "$@" --config "$LAB_DIR/cluster/nodes/control-a.yaml"; }
in_guest() { guest_exec client -t 60 "$@"; }

tls_begin() {
  tls_close
  FILE_SYSTEM=$(openefs fs create "$@" | head -1)
  ADDRESS=$(openefs fs describe "$1" | sed -n 's/^az-a .* \([0-9.]*\):\/ .*/\1/p')
  [[ -n $ADDRESS ]] || fail "no file system"
  mkdir -p "$LAB_DIR/tls"
  openefs fs ca >"$LAB_DIR/tls/authority" || fail "no certificate authority"
  cat >"$LAB_DIR/tls/stunnel" <<STUNNEL
pid = /run/stunnel.pid
client = yes
connect = $ADDRESS:2049
sslVersion = TLSv1.2
key = $LAB_DIR/tls/key
verifyChain = yes
CAfile = $LAB_DIR/tls/authority
checkHost = $FILE_SYSTEM.efs.us-east-1.amazonaws.com
STUNNEL
}
tls_end() { tls_close; openefs fs delete "$FILE_SYSTEM" --mounted >/dev/null || fail "deleting it"; }
# Also what a case that failed has left.
tls_close() {
  in_guest 'while read -r _ dir _; do [[ $dir != /mnt/tls/* ]] || umount -f "$dir"; done </proc/mounts
[[ ! -e /run/stunnel.pid ]] || { kill "$(cat /run/stunnel.pid)"; rm -f /run/stunnel.pid; }'
}

tls_tunnel() {
  local certificate=$LAB_DIR/tls/$1.certificate
  "$LAB_SOURCE/tools/efs_certificate.py" "$LAB_DIR/tls/key" "$certificate" --file-system "$FILE_SYSTEM" "${@:2}" || fail "no certificate for $1"
  TUNNELS[$1]=$((FIRST_TUNNEL_PORT + ${#TUNNELS[@]}))
  printf '[%s]\naccept = 127.0.0.1:%s\ncert = %s\n' "$1" "${TUNNELS[$1]}" "$certificate" >>"$LAB_DIR/tls/stunnel"
}

# Prints a line "NAME: what mount says" for each that is not mounted.
tls_mount() {
  local name mounts=''
  for name in "$@"; do mounts+="mount_one $name ${TUNNELS[$name]}"$'\n'; done
  in_guest "[[ -e /run/stunnel.pid ]] || stunnel4 $LAB_DIR/tls/stunnel >/run/stunnel.log 2>&1 || { cat /run/stunnel.log; exit 1; }
status=0
mount_one() {
  local said
  mkdir -p /mnt/tls/\$1
  said=\$(mount.nfs4 127.0.0.1:/ /mnt/tls/\$1 -o vers=4.1,port=\$2 2>&1) || { status=1; echo \"\$1: \$said\"; }
}
$mounts exit \$status"
}
