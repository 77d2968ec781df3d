// One file system: how to mount it, its throughput, storage and access points, and its clients.
import { AccessPoints } from './access_points.js';
import { Backups } from './backups.js';
import { Clients } from './clients.js';
import { FileAudit } from './file_audit.js';
import { bytes, day, progress, several } from './format.js';
import { knownClients, nameOf } from './file_systems.js';
import { History } from './history.js';
import { useLive } from './live.js';
import { Locks } from './locks.js';
import { MountTargets } from './mount_targets.js';
import { Owners } from './owners.js';
import { Checkbox, Copyable, DialogButton, Field, FormDialog, LifeCycle, Problem, State } from './parts.js';
import { Policy } from './policy.js';
import { Quotas } from './quotas.js';
import { Replication } from './replication.js';
import { SecurityGroups } from './security_groups.js';
import { Snapshots } from './snapshots.js';
import { Storage } from './storage.js';
import { Tags } from './tags.js';
import { CreditWarning, ThrottlingWarning, Throughput } from './throughput.js';
import { Top } from './top.js';
import { html, useState } from './vendor/preact.js';

const EVERY_MS = 5000;
const CHANGING_MS = 500;
const CLIENTS_MS = 2000;

function DeleteDialog({ api, fileSystem, clients, close }) {
  const name = nameOf(fileSystem);
  const [typed, setTyped] = useState('');
  const [disconnects, setDisconnects] = useState(false);
  const submit = async () => {
    await api.deleteFileSystem(fileSystem.FileSystemId, disconnects);
    location.hash = '#/';
  };
  const losers = clients?.length > 0 && several(clients.length, 'client');
  return html`
    <${FormDialog}
      title="Delete ${name}?"
      action="Delete for good"
      dangerous
      ready=${typed.trim() === name && (disconnects || !losers)}
      submit=${submit}
      close=${close}
    >
      <p>
        All files of <code>${fileSystem.FileSystemId}</code>, created ${day(fileSystem.CreationTime)}, go with its
        ${' '}snapshots, addresses and access points. This can't be undone.
        ${' '}${losers && html`<strong>${losers} mounted it and will lose it.</strong>`}
      </p>
      <${Checkbox} label="Disconnect its clients" value=${disconnects} change=${setDisconnects} />
      <${Field}
        label="Type ${name} to confirm"
        id="confirm"
        value=${typed}
        change=${setTyped}
        autocomplete="off"
        autofocus
      />
    <//>
  `;
}

function Facts({ fileSystem }) {
  const { SizeInBytes: size, AvailabilityZoneName: zone } = fileSystem;
  const key = fileSystem.KmsKeyId ?? fileSystem.DefaultKmsKeyId;
  const isReplica = fileSystem.FileSystemProtection.ReplicationOverwriteProtection === 'REPLICATING';
  return html`
    <div class="facts">
      <${LifeCycle} state=${fileSystem.LifeCycleState} />
      <${Copyable} text=${fileSystem.FileSystemId} what="the id" className="inline" />
      ${size.Timestamp && html`<span>${bytes(size.Value)}</span>`}
      <span>${zone ? `One Zone, in ${zone}` : 'Regional'}</span>
      ${fileSystem.PerformanceMode === 'maxIO' && html`<span>Max I/O</span>`}
      ${isReplica && html`<span>read-only replica</span>`}
      ${fileSystem.DeletionProtection && html`<span>deletion protection</span>`}
      <span>created ${day(fileSystem.CreationTime)}</span>
      <span title=${key}>${key ? 'encrypted' : 'in clear'}</span>
    </div>
  `;
}

function KeyProblem({ fileSystem }) {
  const { KeyProblem: problem } = fileSystem;
  if (!problem) return null;
  return html`<${Problem} error=${{ message: `No client reaches its files: ${problem}.` }} />`;
}

function CopyProgress({ fileSystem: { Copy: copy } }) {
  if (!copy) return null;
  const { SourceFileSystemId: source, Status: status, StatusMessage: message } = copy;
  const link = html`<a href="#/file-systems/${source}">${source}</a>`;
  if (status === 'COMPLETED') return html`<p class="note">Copied from ${link}. ${message}</p>`;
  if (status === 'FAILED') return html`<${Problem} error=${{ message }} />`;
  return html`
    <p><${State} tone="busy">Copying: ${progress(copy)}<//> from ${link}</p>
    ${message && html`<${Problem} error=${{ message: `The copy is paused: ${message}` }} />`}
  `;
}

function ProtectionButton({ api, fileSystem, reload }) {
  const { FileSystemId: id, DeletionProtection: isOn } = fileSystem;
  const action = isOn ? 'Turn off' : 'Turn on';
  return html`
    <${DialogButton}
      label=${isOn ? 'Unprotect' : 'Protect'}
      dialog=${FormDialog}
      title="${action} deletion protection?"
      action=${action}
      submit=${() => api.putDeletionProtection(id, !isOn).then(reload)}
    >
      <p>While it is on, nobody can delete the file system. Clients can still delete files.</p>
    <//>
  `;
}

// The cluster's first file system stays, and the button would be refused.
function DeleteButton({ api, caller, fileSystem, clients, reload }) {
  const { FileSystemId: id, LifeCycleState: state } = fileSystem;
  if (caller.FirstFileSystemId === id || state === 'deleting') return null;
  return html`
    <div class="actions">
      <${ProtectionButton} api=${api} fileSystem=${fileSystem} reload=${reload} />
      <${DialogButton}
        label="Delete"
        look="danger quiet"
        disabled=${fileSystem.DeletionProtection}
        dialog=${DeleteDialog}
        ...${{ api, fileSystem, clients }}
      />
    </div>
  `;
}

const isSettled = ({ fileSystem, targets }) =>
  fileSystem.LifeCycleState === 'available' &&
  targets.every((target) => target.LifeCycleState === 'available');

function Overview({ seen, meterError, ...common }) {
  return html`
    <${MountTargets} ...${common} />
    <${Problem} error=${meterError} />
    ${common.meter && html`<${Throughput} ...${common} /><${Storage} ...${common} />`}
    <${Top} ...${common} />
    <${Clients} clients=${common.clients} more=${seen.data?.More} error=${seen.error} />
    <${AccessPoints} ...${common} />
  `;
}

const TABS = [
  { path: '', label: 'Overview', page: Overview },
  { path: 'history', label: 'History', page: History },
  { path: 'snapshots', label: 'Snapshots', page: Snapshots },
  { path: 'backups', label: 'Backups', page: Backups },
  { path: 'replication', label: 'Replication', page: Replication },
  { path: 'quotas', label: 'Quotas', page: Quotas },
  { path: 'owners', label: 'Owners', page: Owners },
  { path: 'locks', label: 'Locks', page: Locks },
  { path: 'file-audit', label: 'File audit', page: FileAudit },
  { path: 'policy', label: 'Policy', page: Policy },
  { path: 'security-groups', label: 'Security groups', page: SecurityGroups },
  { path: 'tags', label: 'Tags', page: Tags },
];

function Tabs({ id, shown }) {
  const link = (tab) => html`
    <a href="#/file-systems/${id}/${tab.path}" aria-current=${tab === shown ? 'page' : undefined}>
      ${tab.label}
    </a>
  `;
  return html`<nav class="tabs" aria-label="This file system">${TABS.map(link)}</nav>`;
}

export function FileSystem({ api, caller, id, tab }) {
  const shown = TABS.find(({ path }) => path === tab) ?? TABS[0];
  const load = async () => {
    const [fileSystem, targets] = await Promise.all([api.fileSystem(id), api.mountTargets(id)]);
    return { fileSystem, targets };
  };
  const pace = (data) => (data && !isSettled(data) ? CHANGING_MS : EVERY_MS);
  const live = useLive(load, pace, [api, id]);
  const seen = useLive(
    () => api.clients(id),
    () => CLIENTS_MS,
    [api, id],
  );
  const metered = useLive(
    () => api.meter(id),
    (data) => (data && !data.Storage ? CHANGING_MS : EVERY_MS),
    [api, id],
  );
  const reload = () => Promise.all([live.reload(), metered.reload()]);
  const clients = knownClients(seen.data);
  const common = { api, caller, id, clients, reload, meter: metered.data, ...live.data };
  return html`
    <a class="back" href="#/">File systems</a>
    <header class="title">
      <h1 tabindex="-1">${live.data ? nameOf(live.data.fileSystem) : id}</h1>
      ${live.data && html`<${DeleteButton} ...${common} />`}
    </header>
    <${Problem} error=${live.error} />
    ${
      live.data &&
      html`
        <${Facts} ...${common} />
        <${CopyProgress} ...${common} />
        <${KeyProblem} ...${common} />
        <${CreditWarning} ...${common} />
        <${ThrottlingWarning} ...${common} />
        <${Tabs} id=${id} shown=${shown} />
        <${shown.page} ...${common} seen=${seen} meterError=${!live.error && metered.error} />
      `
    }
  `;
}
