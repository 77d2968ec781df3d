// A file system's snapshots, their schedules, and restoring one in place.
import { bytes, dateAndTime, progress, several } from './format.js';
import { useLive } from './live.js';
import {
  ConfirmButton,
  DialogButton,
  EditDialog,
  Field,
  FormDialog,
  LifeCycle,
  Problem,
  Section,
  Select,
  State,
  Table,
} from './parts.js';
import { PRIVILEGED, SourcePortsField } from './source_ports.js';
import { newToken } from './token.js';
import { html, useState } from './vendor/preact.js';

const REFRESH_MS = 3000;
const USUAL_RETAIN_COUNT = 24;
const MOST_KEPT = 1000;
const DAY_MINUTES = 24 * 60;
const INTERVALS = { hourly: 60, daily: DAY_MINUTES, weekly: 7 * DAY_MINUTES };

const SNAPSHOT_COLUMNS = [
  ['Name', (one) => one.Name ?? html`<span class="note">for ${one.Origin}</span>`],
  ['State', (one) => html`<${LifeCycle} state=${one.LifeCycleState} />`],
  ['Taken', (one) => dateAndTime(one.CreationTime)],
  ['Expires', (one) => (one.ExpiryTime ? dateAndTime(one.ExpiryTime) : '–')],
  ['Space', (one) => (one.SizeInBytes === undefined ? '–' : bytes(one.SizeInBytes))],
];

function intervalText(minutes) {
  if (minutes % DAY_MINUTES === 0) return several(minutes / DAY_MINUTES, 'day');
  return minutes % 60 === 0 ? several(minutes / 60, 'hour') : several(minutes, 'minute');
}

const SCHEDULE_COLUMNS = [
  ['Name', (schedule) => schedule.ScheduleName],
  ['Every', (schedule) => intervalText(schedule.IntervalMinutes)],
  ['Keeps', (schedule) => several(schedule.RetainCount, 'snapshot')],
];

function TakeDialog({ api, id, reload, close }) {
  const [name, setName] = useState('');
  const [token] = useState(newToken);
  const members = { Name: name.trim() || undefined, ClientToken: token };
  const submit = () => api.createSnapshot(id, members).then(reload);
  const hint = 'Clients find it under .snapshot in every directory. The default is its time.';
  return html`
    <${FormDialog} title="Take a snapshot" action="Take" ...${{ submit, close }}>
      <${Field} label="Name" id="name" member="Name" value=${name} change=${setName} hint=${hint} />
    <//>
  `;
}

function RestoreDialog({ api, id, snapshot, reload, close }) {
  const [token] = useState(newToken);
  const members = { SnapshotId: snapshot.SnapshotId, ClientToken: token };
  const submit = () => api.restoreSnapshot(id, members).then(reload);
  const title = `Restore ${snapshot.Name}?`;
  return html`
    <${FormDialog} action="Restore" dangerous ...${{ title, submit, close }}>
      <p>All files return to their state of ${dateAndTime(snapshot.CreationTime)}.</p>
      <p>Stop programs that write first. A new snapshot keeps the present state.</p>
    <//>
  `;
}

function CopyDialog({ api, id, snapshot, close }) {
  const [name, setName] = useState('');
  const [token] = useState(newToken);
  const [ports, setPorts] = useState(PRIVILEGED);
  const submit = async () => {
    const members = { SnapshotId: snapshot.SnapshotId, SourcePorts: ports, Acls: true };
    const { FileSystemId: copy } = await api.copyFileSystem(id, name.trim(), token, members);
    location.hash = `#/file-systems/${copy}`;
  };
  const title = `Copy ${snapshot.Name} to a new file system`;
  return html`
    <${FormDialog} action="Create" ...${{ title, submit, close }}>
      <p>It gets the files of ${dateAndTime(snapshot.CreationTime)}, and admits the same networks.</p>
      <${Field} label="Name" id="name" member="Tags[0].Value" value=${name} change=${setName} autofocus />
      <${SourcePortsField} value=${ports} change=${setPorts} />
    <//>
  `;
}

function quotaNote(what, quotas) {
  if (!quotas) return null;
  const others = quotas.Count - quotas.Directories.length;
  const names = others > 0 ? [...quotas.Directories, `${others} more`] : quotas.Directories;
  return ` Quotas ${what} with their directories: ${names.join(', ')}.`;
}

function LastRestore({ restore }) {
  if (!restore) return null;
  if (!restore.CompletionTime) {
    return html`<p><${State} tone="busy">Restoring: ${progress(restore)}<//></p>`;
  }
  const time = dateAndTime(restore.CompletionTime);
  if (restore.Status !== 'COMPLETED') {
    return html`<p class="problem">The restore of ${time} failed: ${restore.StatusMessage}</p>`;
  }
  return html`<p class="note">
    Restored on ${time}. To undo that, restore ${restore.SafetySnapshotName}.
    ${quotaNote('deleted', restore.DeletedQuotas)}${quotaNote('restored', restore.RestoredQuotas)}
  </p>`;
}

// The API takes the whole list, and the one on the page may be some seconds old.
async function replaceSchedule(api, id, name, ...added) {
  const { Schedules: schedules } = await api.snapshotPolicy(id);
  const others = schedules.filter((schedule) => schedule.ScheduleName !== name);
  await api.putSnapshotPolicy(id, { Schedules: [...others, ...added] });
}

function ScheduleDialog({ api, id, reload, close }) {
  const [name, setName] = useState('hourly');
  const read = async () => {
    const { Schedules: schedules } = await api.snapshotPolicy(id);
    const found = schedules.find((schedule) => schedule.ScheduleName === name);
    return { kept: String(found?.RetainCount ?? ''), minutes: found?.IntervalMinutes ?? INTERVALS[name] };
  };
  const proposal = ({ kept }) => !kept && { kept: String(USUAL_RETAIN_COUNT) };
  const save = ({ kept, minutes }) => {
    const schedule = { ScheduleName: name, IntervalMinutes: minutes, RetainCount: Number(kept) };
    return replaceSchedule(api, id, name, schedule).then(reload);
  };
  const fields = ({ kept }, field, { kept: now }) => html`
    <${Field} label="Snapshots to keep" ...${field('kept')} type="number" min="1" max=${MOST_KEPT} required />
    ${Number(kept) < Number(now) &&
    html`<p><strong>It keeps ${now} now. Its oldest snapshots will be deleted.</strong></p>`}
  `;
  const options = Object.keys(INTERVALS).map((interval) => [interval, interval]);
  return html`
    <${EditDialog} title="Set a schedule" subject=${name} ...${{ read, proposal, fields, save, close }}>
      <${Select} label="Interval" id="interval" value=${name} change=${setName} ...${{ options }} />
    <//>
  `;
}

function Schedules({ api, id, policy, reload }) {
  const set = html`
    <${DialogButton} label="Set schedule" dialog=${ScheduleDialog} ...${{ api, id, reload }} />
  `;
  const remove = (name) => replaceSchedule(api, id, name).then(reload);
  const actions = ({ ScheduleName: name }) => html`
    <${ConfirmButton} label="Remove" about="the schedule ${name}" submit=${() => remove(name)} />
  `;
  return html`
    <${Section} title="Schedules" actions=${set}>
      <${Table}
        columns=${SCHEDULE_COLUMNS}
        rows=${policy.Schedules}
        keyOf=${(schedule) => schedule.ScheduleName}
        actions=${actions}
        empty="No schedules."
      />
    <//>
  `;
}

export function Snapshots({ api, id }) {
  const load = () =>
    Promise.all([api.snapshots(id), api.snapshotPolicy(id), api.snapshotRestore(id)]);
  const { data, error, reload } = useLive(load, () => REFRESH_MS, [api, id]);
  if (!data) return html`<${Problem} error=${error} />`;
  const [list, policy, restore] = data;
  const common = { api, id, reload };
  const take = html`<${DialogButton} label="Take snapshot" dialog=${TakeDialog} ...${common} />`;
  const actions = (snapshot) => {
    if (!snapshot.Name || snapshot.LifeCycleState !== 'available') return null;
    const restoring = { ...common, snapshot, dialog: RestoreDialog };
    const copying = { ...common, snapshot, dialog: CopyDialog };
    const remove = () => api.deleteSnapshot(id, snapshot.SnapshotId).then(reload);
    return html`
      <${DialogButton} label="Restore" about=${snapshot.Name} ...${restoring} />
      <${DialogButton} label="Copy" about=${snapshot.Name} ...${copying} />
      <${ConfirmButton} label="Delete" about=${snapshot.Name} submit=${remove}>
        <p>Data that only this snapshot has is lost.</p>
      <//>
    `;
  };
  return html`
    <${Section} title="Snapshots" actions=${take}>
      <${Problem} error=${error} />
      <${LastRestore} restore=${restore} />
      <${Table}
        columns=${SNAPSHOT_COLUMNS}
        rows=${list.Snapshots.toReversed()}
        keyOf=${(snapshot) => snapshot.SnapshotId}
        actions=${actions}
        empty="No snapshots."
      />
      ${list.SizeInBytes > 0 && html`<p class="note">They hold ${bytes(list.SizeInBytes)}.</p>`}
    <//>
    <${Schedules} ...${common} policy=${policy} />
  `;
}
