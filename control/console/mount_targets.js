// The addresses of a file system, one in each zone, and the commands that mount them.
import { useLive } from './live.js';
import { addressesOf, directoryOf, efsCommand, nfsCommand } from './mount_commands.js';
import { Copyable, LifeCycle, Problem } from './parts.js';
import { html, useEffect, useState } from './vendor/preact.js';

/** File systems that were created here and get a mount target in every zone when they can: its type by id. */
export const awaitsAddresses = new Map();

const NFS_PORT = 2049; // the only one that amazon-efs-utils knows
const ACCESS_MS = 10_000;

const IPV6_TYPES = { DUAL_STACK: 'dual-stack', IPV6_ONLY: 'IPv6 only' };

function Address({ zone, target, command, add }) {
  if (!target) {
    const addOfType = ([type, label]) => html`
      ${' '}
      <button type="button" class="small" onClick=${() => add(type)} aria-label="Add ${label} in ${zone.Name}">
        Add ${label}
      </button>
    `;
    return html`
      <span class="note">
        No address in this zone.${' '}
        <button type="button" class="small" onClick=${() => add()} aria-label="Add one in ${zone.Name}">
          Add one
        </button>
        ${zone.DualStack && Object.entries(IPV6_TYPES).map(addOfType)}
      </span>
    `;
  }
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

function Hint({ caller, id, client }) {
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
      docs/users/mounting.md says where it goes.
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
  if (hasPolicy) sentences.push("The source's policy applies until you save one here.");
  return html`<p class="note">${sentences.join(' ')}</p>`;
}

function WhoCanMount({ api, id, targets }) {
  const { data, error } = useLive(
    () => api.access(id),
    () => ACCESS_MS,
    [api, id, targets.length],
  );
  return data && !error && html`<p>${data.Summary}</p>`;
}

export function MountTargets({ api, caller, fileSystem, targets, reload }) {
  const id = fileSystem.FileSystemId;
  const [client, setClient] = useState('nfs');
  const [error, setError] = useState(null);
  const command = (address) =>
    client === 'efs'
      ? efsCommand(id, address, null, directoryOf(fileSystem))
      : nfsCommand(address, caller.NfsPort, client === 'tls', directoryOf(fileSystem));
  const add = async (zones, type) => {
    setError(null);
    try {
      for (const zone of zones) await api.createMountTarget(id, zone.SubnetId, type);
    } catch (problem) {
      setError(problem);
    }
    reload();
  };
  const only = fileSystem.AvailabilityZoneName;
  const ownZones = caller.AvailabilityZones.filter((zone) => !only || zone.Name === only);
  const available = fileSystem.LifeCycleState === 'available';
  useEffect(() => {
    const type = awaitsAddresses.get(id);
    if (available && awaitsAddresses.delete(id)) add(ownZones, type);
  }, [id, available]);
  const line = (zone) => html`
    <li class="zone-line" key=${zone.Name}>
      <span class="zone">${zone.Name}</span>
      <${Address}
        zone=${zone}
        target=${targets.find(
          (target) => target.SubnetId === zone.SubnetId && !target.AccessPointId,
        )}
        command=${command}
        add=${(type) => add([zone], type)}
      />
    </li>
  `;
  return html`
    <section aria-labelledby="mount">
      <header class="title">
        <h2 id="mount">Mount</h2>
        <${Choice} chosen=${client} choose=${setClient} />
      </header>
      <${Problem} error=${error} />
      <${WhoCanMount} api=${api} id=${id} targets=${targets} />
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
      <${Hint} caller=${caller} id=${id} client=${client} />
    </section>
  `;
}
