// The replication that a file system is the source or the destination of.
import { bytes, dateAndTime, duration } from './format.js';
import { useLive } from './live.js';
import { LostFiles } from './lost_files.js';
import {
  Checkbox,
  ConfirmButton,
  DialogButton,
  Field,
  FormDialog,
  Problem,
  Section,
  State,
  Table,
} from './parts.js';
import { PRIVILEGED } from './source_ports.js';
import { html, useState } from './vendor/preact.js';

const REFRESH_MS = 3000;
const TONES = { ENABLED: 'good', ENABLING: 'busy', DELETING: 'quiet', ERROR: 'bad', PAUSED: 'bad' };

function CreateDialog({ api, caller, id, reload, close }) {
  const [region, setRegion] = useState(caller.Region);
  const [existing, setExisting] = useState('');
  const fileSystem = existing.trim() ? { FileSystemId: existing.trim() } : { SourcePorts: PRIVILEGED };
  const destination = { Region: region.trim(), ...fileSystem };
  const submit = () => api.createReplication(id, destination).then(reload);
  return html`
    <${FormDialog} title="Replicate this file system" action="Start" ...${{ submit, close }}>
      <${Field}
        label="Region"
        id="region"
        member="Destinations[0].Region"
        value=${region}
        change=${setRegion}
        hint="That of this cluster, or of a peer from openefs cluster peer add."
      />
      <${Field}
        label="Destination id"
        id="destination"
        member="Destinations[0].FileSystemId"
        value=${existing}
        change=${setExisting}
        hint="Empty: a new file system, which needs privileged source ports. The files of an existing one are replaced."
      />
    <//>
  `;
}

function FailoverDialog({ api, replication, reload, close }) {
  const [localOnly, setLocalOnly] = useState(false);
  const { SourceFileSystemId: source, Destinations: destinations } = replication;
  const submit = () => api.deleteReplication(source, localOnly).then(reload);
  const hasPeer = destinations[0].Region !== replication.SourceFileSystemRegion;
  const hasTwoOwners = hasPeer || destinations[0].OwnerId !== replication.SourceFileSystemOwnerId;
  const label = hasPeer
    ? 'The other cluster is unreachable: end it here only'
    : 'End it only in this account';
  return html`
    <${FormDialog} title="End the replication?" action="End" dangerous ...${{ submit, close }}>
      <p>The destination becomes writable, without what was written after its last sync.</p>
      ${hasTwoOwners &&
      html`<${Checkbox} label=${label} value=${localOnly} change=${setLocalOnly} />`}
    <//>
  `;
}

function stateOf({ Status: status, Late: late, Partial: partial, Sync: sync }) {
  const words = [status.toLowerCase(), late && 'late', partial && 'partial'].filter(Boolean);
  const left = sync.SecondsLeft ? `, ${duration(sync.SecondsLeft)} left` : '';
  return html`
    <${State} tone=${late || partial ? 'bad' : TONES[status]}>${words.join(', ')}<//>
    <${LostFiles} of=${partial} />
    ${sync.Running && html`<div class="note">${bytes(sync.Bytes)} copied${left}</div>`}
  `;
}

const syncedText = ({ LastReplicatedTimestamp: time, TimeSinceLastSync: lag }) =>
  time ? `${dateAndTime(time)} (${duration(lag)} ago)` : 'not yet';

function Resume({ api, id, reload }) {
  const submit = () => api.resumeReplication(id).then(reload);
  return html`<${ConfirmButton} label="Resume" about="the replication" submit=${submit}>
    <p>
      The destination may have newer files than the source. Resuming replaces them, and keeps them
      only in a snapshot named before-resume. To go on with them instead, end the replication.
    </p>
  <//>`;
}

function Configuration({ caller, replication }) {
  const link = (id, region) =>
    region === caller.Region
      ? html`<a href="#/file-systems/${id}/replication">${id}</a>`
      : `${id} in ${region}`;
  const columns = [
    ['Source', () => link(replication.SourceFileSystemId, replication.SourceFileSystemRegion)],
    ['Destination', (destination) => link(destination.FileSystemId, destination.Region)],
    ['State', stateOf],
    ['Last sync', syncedText],
  ];
  const [{ StatusMessage: message }] = replication.Destinations;
  return html`
    <${Problem} error=${message && { message }} />
    <${Table} ...${{ columns, rows: replication.Destinations, keyOf: (one) => one.FileSystemId }} />
  `;
}

function Protection({ api, id, fileSystem, reload }) {
  const on = fileSystem.FileSystemProtection.ReplicationOverwriteProtection !== 'DISABLED';
  const submit = () => api.setOverwriteProtection(id, !on).then(reload);
  const label = on ? 'Turn off' : 'Turn on';
  return html`<div class="facts">
    Not replicated. Overwrite protection is ${on ? 'on' : 'off'}.
    <${ConfirmButton} about="overwrite protection" dangerous=${on} ...${{ label, submit }}>
      <p>Without it, a replication such as a failback can replace this file system's files.</p>
    <//>
  </div>`;
}

export function Replication(properties) {
  const { api, id } = properties;
  const load = () => api.replication(id);
  const { data: replication, error, reload } = useLive(load, () => REFRESH_MS, [api, id]);
  if (replication === undefined) return html`<${Problem} error=${error} />`;
  const common = { ...properties, replication, reload };
  const action = replication
    ? { label: 'End or fail over', dialog: FailoverDialog }
    : { label: 'Replicate', dialog: CreateDialog };
  const actions = html`
    ${replication?.Destinations[0].Status === 'PAUSED' && html`<${Resume} ...${common} />`}
    <${DialogButton} ...${common} ...${action} />
  `;
  return html`
    <${Section} title="Replication" actions=${actions}>
      <${Problem} error=${error} />
      <${replication ? Configuration : Protection} ...${properties} replication=${replication} />
    <//>
  `;
}
