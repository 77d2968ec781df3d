// The commands with which Linux mounts a file system.

/** The name if it needs no quoting, or else the id. */
export const directoryOf = ({ FileSystemId: id, Name: name = '' }) => (/^[\w-]{1,64}$/.test(name) ? name : id);

/** The one or two addresses of a mount target, IPv4 first. */
export const addressesOf = (target) => [target.IpAddress, target.Ipv6Address].filter(Boolean);

export const needsPrivilegedPort = (fileSystem) => fileSystem.SourcePorts === 'privileged';

/** As `openefs fs create` prints it: EFS's options, with NFSv4.2 and without `noresvport`. `tls`: by RFC 9289. */
export function nfsCommand(address, port, tls, directory) {
  const sizes = 'rsize=1048576,wsize=1048576';
  const [proto, source] = address.includes(':') ? ['tcp6', `'[${address}]:/'`] : ['tcp', `${address}:/`];
  const options = `vers=4.2,proto=${proto},port=${port},${sizes},hard,timeo=600,retrans=2,X-mount.mkdir`;
  return `mount -t nfs4 -o ${options}${tls ? ',xprtsec=tls' : ''} ${source} /mnt/efs/${directory}`;
}

/**
 * With amazon-efs-utils, encrypted. Naming the address spares it a search in DNS. Its tunnel has no
 * privileged port, so it signs where one is needed.
 */
export function efsCommand(fileSystem, address, accessPoint) {
  const options = ['tls', 'stunnel', `mounttargetip=${address}`];
  if (needsPrivilegedPort(fileSystem)) options.push('iam');
  if (accessPoint) options.push(`accesspoint=${accessPoint}`);
  const directory = accessPoint ?? directoryOf(fileSystem);
  return `mount -t efs -o ${options.join(',')},X-mount.mkdir ${fileSystem.FileSystemId}:/ /mnt/efs/${directory}`;
}
