# One client mounts one file system through two access points over TLS, as amazon-efs-utils does, and stays two people.
# quick: cluster
# targets: cluster
need_guest client 0 || exit
. "$LAB_SOURCE/tls.sh"
tls_begin shared --source-ports any  # the tunnels do not sign

for user in 1001 1002; do
  point=$(openefs access-point create shared --path "/home/$user" --user "$user,$user" --owner "$user,$user" --permissions 0750)
  tls_tunnel "$user" --access-point "$point"
done
tls_mount 1001 1002 || fail "they cannot mount"
for user in 1001 1002; do
  in_guest "cd /mnt/tls/$user && touch mine && mkdir d" || fail "user $user cannot write"
done
for user in 1001 1002; do
  [[ $(in_guest "cd /mnt/tls/$user; stat -c '%u:%g %a' .; stat -c %u:%g mine; ls") == "$user:$user 750"$'\n'"$user:$user"$'\n'd$'\n'mine ]] ||
    fail "user $user sees $(in_guest "ls -lna /mnt/tls/$user")"
done
echo "  checked: two directories, made by the first mount, and two owners, whoever the client says it is"

in_guest "mkdir -p /mnt/whole && mount -t nfs4 -o vers=4.1 $ADDRESS:/ /mnt/whole" || fail "mounting all of it"
[[ $(in_guest "ls /mnt/whole/home") == $'1001\n1002' ]] || fail "the directories are somewhere else"
in_guest "umount /mnt/whole"

own=$(openefs mount-target create shared --access-point "$point" | sed -n 's/^az-a .* \([0-9.]*\):\/ .*/\1/p')
in_guest "mkdir -p /mnt/own && mount -t nfs4 -o vers=4.1 $own:/ /mnt/own && touch /mnt/own/clear" || fail "mounting $own"
[[ $(in_guest "cd /mnt/own; ls; stat -c %u clear; ls ..") == $'clear\nd\nmine\n1002'* ]] || fail "$own leads elsewhere: $(in_guest "ls -lna /mnt/own")"
in_guest "umount /mnt/own"
echo "  checked: an address that is the second one's alone, in clear text"
tls_end
