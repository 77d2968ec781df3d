// All file systems of the account.
import { Activity } from './activity.js';
import { bytes, count, day } from './format.js';
import { paceOfList, useLive } from './live.js';
import { AddressTypeField } from './mount_targets.js';
import { DialogButton, Field, FormDialog, LifeCycle, Problem, Select, useFirstRows } from './parts.js';
import { PRIVILEGED, SourcePortsField } from './source_ports.js';
import { ModeFields, modeMembers } from './throughput.js';
import { newToken } from './token.js';
import { html, useState } from './vendor/preact.js';

const EVERY_MS = 5000;
const CHANGING_MS = 1000;
// From so many on a person looks for one by its name.
const MANY = 12;

export const nameOf = (fileSystem) => fileSystem.Name || fileSystem.FileSystemId;

function ZoneField({ caller, zone, change }) {
  const zones = caller.AvailabilityZones.map(({ Name }) => [Name, `One Zone, in ${Name}`]);
  const hint = zone
    ? `The data cannot be reached while ${zone} is down, and is lost if that zone's disks are lost.`
    : 'The data is spread over the zones, and every zone gets an address to mount.';
  const options = [['', 'Regional'], ...zones];
  return html`<${Select} label="Zones" id="zone" value=${zone} ...${{ change, options, hint }} />`;
}

function PerformanceField({ value, change }) {
  const options = [
    ['generalPurpose', 'General Purpose'],
    ['maxIO', 'Max I/O'],
  ];
  const hint =
    'Max I/O grows with the metadata nodes, at a little more latency. It needs NFSv4.1 or 4.2.';
  return html`<${Select} label="Performance" id="performance" ...${{ value, change, options, hint }} />`;
}

function CreateDialog({ api, caller, close }) {
  const [zone, setZone] = useState('');
  const [performance, setPerformance] = useState('generalPurpose');
  const [mode, setMode] = useState('');
  const [mibps, setMibps] = useState('');
  const [ports, setPorts] = useState(PRIVILEGED);
  const [name, setName] = useState('');
  const [addressType, setAddressType] = useState('');
  const hasBothFamilies = caller.AvailabilityZones.some(({ DualStack }) => DualStack);
  const [token] = useState(newToken);
  const submit = async () => {
    const members = {
      ...modeMembers({ mode, mibps }),
      AvailabilityZoneName: zone || undefined,
      MountTargets: { IpAddressType: addressType || undefined },
      SourcePorts: ports,
      Acls: true,
    };
    if (caller.CanEncrypt) members.Encrypted = true;
    if (!zone) members.PerformanceMode = performance;
    const { FileSystemId: id } = await api.createFileSystem(name.trim(), token, members);
    location.hash = `#/file-systems/${id}`;
  };
  return html`
    <${FormDialog} title="Create a file system" action="Create" submit=${submit} close=${close}>
      <${Field}
        label="Name"
        id="name"
        member="Tags[0].Value"
        value=${name}
        change=${setName}
        hint="Only for people."
        maxlength="256"
        autocomplete="off"
        autofocus
      />
      <${ZoneField} caller=${caller} zone=${zone} change=${setZone} />
      ${!zone && html`<${PerformanceField} value=${performance} change=${setPerformance} />`}
      ${hasBothFamilies && html`<${AddressTypeField} value=${addressType} change=${setAddressType} />`}
      <${ModeFields}
        mode=${{ id: 'mode', value: mode, change: setMode }}
        mibps=${{ id: 'mibps', value: mibps, change: setMibps }}
        withDefault
      />
      <${SourcePortsField} value=${ports} change=${setPorts} />
    <//>
  `;
}

function Row({ fileSystem, clients, more }) {
  const { FileSystemId: id, Name: name, SizeInBytes: size } = fileSystem;
  return html`
    <tr>
      <th scope="row">
        <a href="#/file-systems/${id}">${name || id}</a>
        ${name && html`<span class="id">${id}</span>`}
      </th>
      <td data-label="State"><${LifeCycle} state=${fileSystem.LifeCycleState} /></td>
      <td data-label="Size" class="number">${size.Timestamp ? bytes(size.Value) : '–'}</td>
      <td data-label="Clients" class="number">
        ${clients === null ? '–' : count(clients)}${clients !== null && more && '+'}
      </td>
      <td data-label="Zones" class="number">${fileSystem.NumberOfZones}</td>
      <td data-label="Created" class="number">${day(fileSystem.CreationTime)}</td>
    </tr>
  `;
}

function Table({ fileSystems, clients, more }) {
  const [shown, showAll] = useFirstRows(fileSystems);
  const counts = new Map();
  for (const { FileSystemId: id } of clients ?? []) counts.set(id, (counts.get(id) ?? 0) + 1);
  const of = (id) => (clients ? (counts.get(id) ?? 0) : null);
  const row = (one) => html`
    <${Row}
      key=${one.FileSystemId}
      fileSystem=${one}
      clients=${of(one.FileSystemId)}
      more=${more}
    />
  `;
  return html`
    <table>
      <thead>
        <tr>
          <th scope="col">Name</th>
          <th scope="col">State</th>
          <th scope="col" class="number">Size</th>
          <th scope="col" class="number">Clients</th>
          <th scope="col" class="number">Zones</th>
          <th scope="col" class="number">Created</th>
        </tr>
      </thead>
      <tbody>
        ${shown.map(row)}
      </tbody>
    </table>
    ${showAll}
  `;
}

function Listing({ all, create, ...known }) {
  const [text, setText] = useState('');
  if (all.length === 0) {
    return html`
      <div class="empty panel">
        <h2>No file systems yet</h2>
        <p>Create the first one, and copy the command that mounts it.</p>
        ${create}
      </div>
    `;
  }
  const wanted = text.trim().toLowerCase();
  const found = all.filter((one) =>
    `${one.Name ?? ''} ${one.FileSystemId}`.toLowerCase().includes(wanted),
  );
  found.sort((one, other) => nameOf(one).localeCompare(nameOf(other)));
  return html`
    ${
      all.length >= MANY &&
      html`<input
        class="search"
        type="search"
        placeholder="Name or id"
        aria-label="Find a file system"
        value=${text}
        onInput=${(event) => setText(event.target.value)}
      />`
    }
    ${
      found.length > 0
        ? html`<${Table} fileSystems=${found} ...${known} />`
        : html`<p class="note">No file system has “${text.trim()}” in its name or id.</p>`
    }
  `;
}

const isChanging = (one) => ['creating', 'deleting'].includes(one.LifeCycleState);

/** Null while nobody knows, undefined before the first answer. */
export const knownClients = (answer) =>
  answer && (answer.Complete || answer.Clients.length > 0 ? answer.Clients : null);

export function FileSystems({ api, caller, activity }) {
  const pace = (all) => paceOfList(all?.some(isChanging) ? CHANGING_MS : EVERY_MS, all);
  const list = useLive(api.fileSystems, pace, [api]);
  const seen = useLive(
    () => api.clients(),
    () => EVERY_MS,
    [api],
  );
  const create = html`
    <${DialogButton} label="Create file system" look="primary" dialog=${CreateDialog} ...${{ api, caller }} />
  `;
  return html`
    <header class="title">
      <h1 tabindex="-1">File systems</h1>
      ${list.data?.length !== 0 && create}
    </header>
    ${caller.Administrator && html`<${Activity} activity=${activity} />`}
    <${Problem} error=${list.error} />
    ${
      list.data &&
      html`<${Listing}
        all=${list.data}
        create=${create}
        clients=${knownClients(seen.data)}
        more=${seen.data?.More}
      />`
    }
  `;
}
