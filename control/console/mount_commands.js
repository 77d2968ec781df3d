// The commands with which Linux mounts a file system.

/** The name if it needs no quoting, or else the id. */
export const directoryOf = ({ FileSystemId: id, Name: name = '' }) => (/^[\w-]{1,64}$/.test(name) ? name : id);

/** The one or two addresses of a mount target, IPv4 first. */
export const addressesOf = (target) => [target.IpAddress, target.Ipv6Address].filter(Boolean);

/** As `openefs fs create` prints it, with the options that EFS recommends. `tls`: by RFC 9289. */
export function nfsCommand(address, port, tls, directory) {
  const sizes = 'rsize=1048576,wsize=1048576';
  const [proto, source] = address.includes(':') ? ['tcp6', `'[${address}]:/'`] : ['tcp', `${address}:/`];
  const options = `vers=4.1,proto=${proto},port=${port},${sizes},hard,timeo=600,retrans=2,X-mount.mkdir,noresvport`;
  return `mount -t nfs4 -o ${options}${tls ? ',xprtsec=tls' : ''} ${source} /mnt/efs/${directory}`;
}

/** With amazon-efs-utils, encrypted. Naming the address spares it a search in DNS. */
export function efsCommand(id, address, accessPoint, directory = accessPoint) {
  const options = ['tls', 'stunnel', `mounttargetip=${address}`];
  if (accessPoint) options.push(`accesspoint=${accessPoint}`);
  return `mount -t efs -o ${options.join(',')},X-mount.mkdir ${id}:/ /mnt/efs/${directory}`;
}
