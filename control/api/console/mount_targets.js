// The addresses of a file system, one in each zone, and the commands that mount them.
import { addressesOf, directoryOf, efsCommand, needsPrivilegedPort, nfsCommand } from './mount_commands.js';
import { ConfirmButton, Copyable, DialogButton, FormDialog, LifeCycle, Select } from './parts.js';
import { GroupChoice } from './security_groups.js';
import { html, useState } from './vendor/preact.js';
import { WhoCanMount } from './who_can_mount.js';

const NFS_PORT = 2049; // the only one that amazon-efs-utils knows

const ADDRESS_TYPES = [
  ['', 'IPv4'],
  ['DUAL_STACK', 'Dual-stack'],
  ['IPV6_ONLY', 'IPv6 only'],
];

export function AddressTypeField({ value, change }) {
  return html`<${Select} label="Addresses" id="address-type" options=${ADDRESS_TYPES} ...${{ value, change }} />`;
}

// The server asks for security groups if it cannot tell which ones keep the file system's access.
function AddDialog({ api, id, zone, reload, close }) {
  const [type, setType] = useState('');
  const [groups, setGroups] = useState(null);
  const [chosen, setChosen] = useState([]);
  const submit = async () => {
    const access = groups ? { SecurityGroups: chosen } : { KeepAccess: true };
    const place = { FileSystemId: id, SubnetId: zone.SubnetId, IpAddressType: type || undefined };
    await api.createMountTarget({ ...place, ...access }).then(reload, async (error) => {
      if (error.code !== 'SecurityGroupsNeeded') throw error;
      setGroups(await api.groups());
      throw new Error('Choose the security groups of this mount target.');
    });
  };
  const ready = !groups || chosen.length > 0;
  return html`
    <${FormDialog} title="Add a mount target in ${zone.Name}" action="Add" ...${{ ready, submit, close }}>
      ${zone.DualStack && html`<${AddressTypeField} value=${type} change=${setType} />`}
      ${
        groups
          ? html`<${GroupChoice} groups=${groups} value=${chosen} change=${setChosen} />`
          : html`<p>It gets the security groups of the other mount targets, or of the last one that was deleted.</p>`
      }
    <//>
  `;
}

export function DeleteTargetButton({ api, target, reload }) {
  const submit = () => api.deleteMountTarget(target.MountTargetId).then(reload);
  return html`
    <${ConfirmButton} label="Delete" about="the mount target ${addressesOf(target)[0]}" submit=${submit}>
      <p>Clients that have mounted this address are cut off, and must mount another. Unmount them first.</p>
      <p>The files stay. A new mount target gets a new address.</p>
    <//>
  `;
}

function Address({ zone, target, command }) {
  if (!target) return html`<span class="note">No mount target in this zone.</span>`;
  const { LifeCycleState: state } = target;
  if (state !== 'available') {
    return html`<span class="note"><${LifeCycle} state=${state} /> ${addressesOf(target).join(', ')}</span>`;
  }
  const line = (address, nth) =>
    html`<${Copyable} text=${command(address)} what="the ${nth ? 'IPv6 ' : ''}command for ${zone.Name}" />`;
  const lines = addressesOf(target).map(line);
  return lines.length === 1 ? lines[0] : html`<div class="commands">${lines}</div>`;
}

function Choice({ chosen, choose }) {
  const option = (value, label) => html`
    <label>
      <input
        type="radio"
        name="client"
        checked=${chosen === value}
        onChange=${() => choose(value)}
      />
      <span>${label}</span>
    </label>
  `;
  return html`
    <fieldset class="choice">
      <legend class="unseen">How to mount</legend>
      ${option('nfs', 'NFS')} ${option('tls', 'TLS')}
      ${option('efs', 'amazon-efs-utils, encrypted')}
    </fieldset>
  `;
}

function Hint({ caller, id, client, signs }) {
  if (client === 'efs' && caller.NfsPort !== NFS_PORT) {
    return html`<p class="note">
      amazon-efs-utils connects to port ${NFS_PORT}, but this cluster serves at ${caller.NfsPort}.
    </p>`;
  }
  if (client === 'tls') {
    return html`<p class="note">
      Clients need Linux 6.5 or newer, and <code>tlshd</code> with the certificate that
      ${' '}<code>openefs fs ca</code> prints: see docs/users/mounting.md.
    </p>`;
  }
  if (client === 'efs') {
    return html`<p class="note">
      Clients need the cluster's certificate once: <code>openefs fs ca</code> prints it, and
      docs/users/mounting.md says where it goes. ${signs && 'They sign with an access key.'}
    </p>`;
  }
  if (caller.FirstFileSystemId !== id) return null;
  return html`<p class="note">
    This is the cluster's first file system. It can't be deleted, and the front-ends' own addresses
    lead to it too, without security groups, unless an operator has closed them.
  </p>`;
}

function DnsName({ caller, id, targets }) {
  if (targets.every((target) => target.AccessPointId)) return null;
  return html`<p class="note">
    The name <code>${id}.efs.${caller.Region}.amazonaws.com</code> works in every zone, if your
    resolver forwards it as in docs/operators/dns.md.
  </p>`;
}

function EmptySourceGroups({ targets }) {
  const ids = new Set(targets.flatMap((target) => target.EmptySourceGroups ?? []));
  return [...ids].map(
    (id) => html`<p class="problem" key=${id}>
      Security group ${id} has no members, so rules with it as their source admit nobody. Add
      clients with <code>openefs security-group members ${id} --set ADDRESSES</code>.
    </p>`,
  );
}

function InheritedAccess({ inherited }) {
  if (!inherited) return null;
  const { SourceFileSystemId: source, Clients: clients, Policy: hasPolicy } = inherited;
  const sentences = [`This is a copy of ${source}.`];
  if (clients) {
    const whom = clients.length > 0 ? `only ${clients.join(', ')}` : 'nobody';
    sentences.push(`Until you choose security groups for an address, it admits ${whom}.`);
  }
  if (hasPolicy) sentences.push("The source's policy applies: see the tab Policy.");
  return html`<p class="note">${sentences.join(' ')}</p>`;
}

export function MountTargets({ api, caller, fileSystem, targets, reload }) {
  const id = fileSystem.FileSystemId;
  const [client, setClient] = useState('nfs');
  const command = (address) =>
    client === 'efs'
      ? efsCommand(fileSystem, address)
      : nfsCommand(address, caller.NfsPort, client === 'tls', directoryOf(fileSystem));
  const only = fileSystem.AvailabilityZoneName;
  const ownZones = caller.AvailabilityZones.filter((zone) => !only || zone.Name === only);
  const available = fileSystem.LifeCycleState === 'available';
  const line = (zone) => {
    const target = targets.find((each) => each.SubnetId === zone.SubnetId && !each.AccessPointId);
    const common = { api, id, zone, target, reload };
    return html`
      <li class="zone-line" key=${zone.Name}>
        <span class="zone">${zone.Name}</span>
        <${Address} zone=${zone} target=${target} command=${command} />
        ${
          target
            ? html`<${DeleteTargetButton} ...${common} />`
            : html`<${DialogButton} label="Add" about="a mount target in ${zone.Name}" dialog=${AddDialog} ...${common} />`
        }
      </li>
    `;
  };
  return html`
    <section aria-labelledby="mount">
      <header class="title">
        <h2 id="mount">Mount</h2>
        <${Choice} chosen=${client} choose=${setClient} />
      </header>
      <${WhoCanMount} api=${api} id=${id} version=${targets.length} />
      <${InheritedAccess} inherited=${fileSystem.InheritedAccess} />
      <${EmptySourceGroups} targets=${targets} />
      ${
        available
          ? html`<ul class="panel rows">
              ${ownZones.map(line)}
            </ul>`
          : html`<p class="note">The commands appear here when the file system is available.</p>`
      }
      <${DnsName} caller=${caller} id=${id} targets=${targets} />
      <${Hint} caller=${caller} id=${id} client=${client} signs=${needsPrivilegedPort(fileSystem)} />
    </section>
  `;
}
