# The manual's import from Linux's own server, by NFSv3 and NFSv4, opens no file that an ACL had closed.
# targets: dev
# shellcheck shell=bash disable=SC2016  # the guest expands its scripts
[[ -x /usr/sbin/rpc.nfsd && -x /usr/bin/setfacl ]] ||
  { echo "skipped: it needs the packages nfs-kernel-server and acl"; exit 77; }
need_guest importer 0 || exit
fail() { echo "  FAILED: $*"; exit 1; }
mapfile -t steps < <(sed -En '/^## From another server/,/^## Files/s/^ +((rsync -|openefs ))/\1/p' "$LAB_SOURCE/../../docs/users/importing-data.md")
(( ${#steps[@]} == 5 )) || fail "the page has ${#steps[@]} commands"
inside() { guest_exec importer -t 120 "set -e; openefs() { $OPENEFS \"\$@\"; }; $1"; }

inside 'mkdir -p /mnt/{source,old,new} && mount -t tmpfs -o mode=755 tmpfs /mnt/source && cd /mnt/source
  mkdir -m 700 folder; mkdir inbox; echo text | tee reviews not-for-bob not-for-guests folder/public >plain
  chown 2001:3000 *; chmod 600 reviews; chmod 2664 plain
  setfacl -m u:2002:rw reviews; setfacl -m u:2002:- not-for-bob; setfacl -m g:3001:- not-for-guests
  setfacl -m u:2002:rwx folder; setfacl -dm o::- inbox
  modprobe -d "$MODULES" -a nfsd nfsv3; mount -t nfsd nfsd /proc/fs/nfsd; mount -t tmpfs tmpfs /var/lib/nfs; touch /var/lib/nfs/{etab,rmtab}
  echo 10 | tee /proc/fs/nfsd/nfsv4gracetime >/proc/fs/nfsd/nfsv4leasetime; mkdir -p /run/rpcbind; rpcbind
  exportfs -o ro,no_root_squash,no_subtree_check,fsid=0 127.0.0.1:/mnt/source; rpc.mountd; rpc.nfsd 2' || fail "starting the source"

wanted='folder 700 inbox 755 not-for-bob 600 not-for-guests 640 plain 2664 reviews 600'
for source in vers=3,nolock:/mnt/source vers=4.2:/ vers=3,nolock,noacl:/mnt/source; do
  inside "mount -t nfs -o ${source%:*} 127.0.0.1:${source#*:} /mnt/old; mount --bind \$(mktemp -dp \$EXPORT) /mnt/new
    ${steps[0]}; ${steps[1]}"'; [[ -z $(find /mnt/new -perm /077) ]]' || fail "$source: copying"
  if [[ $source == *noacl* ]]; then
    said=$(inside "${steps[2]}" 2>&1) && fail "a mount that hides ACLs is trusted"
    [[ $said == *"shows no ACLs"* ]] || fail "$said"
  else
    said=$(inside "${steps[2]}" 2>&1) || fail "$source: $said"
    [[ $said == *"8 files, of which 5 had an ACL and 4 were narrowed" ]] || fail "$source: $said"
    said=$(inside "${steps[3]}; ${steps[4]}; cd /mnt/new; stat -c '%n %a' * | xargs" 2>&1)
    [[ $said == "$wanted" ]] || fail "$source: $said"
  fi
  inside 'umount /mnt/old /mnt/new' || fail "unmounting"
  echo "  checked: ${source%:*}"
done
inside 'rpc.nfsd 0'
