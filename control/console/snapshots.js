// A file system's snapshots, their schedules, and restoring one in place.
import { bytes, dateAndTime, progress, several } from './format.js';
import { useLive } from './live.js';
import { awaitsAddresses } from './mount_targets.js';
import {
  ConfirmButton,
  DialogButton,
  Field,
  FormDialog,
  LifeCycle,
  Problem,
  Section,
  Select,
  State,
  Table,
} from './parts.js';
import { newToken } from './token.js';
import { html, useState } from './vendor/preact.js';

const REFRESH_MS = 3000;
const USUAL_RETAIN_COUNT = 24;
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
      <${Field} label="Name" id="name" value=${name} change=${setName} hint=${hint} />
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
  const submit = async () => {
    const members = { SnapshotId: snapshot.SnapshotId };
    const { FileSystemId: copy } = await api.copyFileSystem(id, name.trim(), token, members);
    awaitsAddresses.set(copy, undefined);
    location.hash = `#/file-systems/${copy}`;
  };
  const title = `Copy ${snapshot.Name} to a new file system`;
  return html`
    <${FormDialog} action="Create" ...${{ title, submit, close }}>
      <p>It gets the files of ${dateAndTime(snapshot.CreationTime)}, and admits the same clients.</p>
      <${Field} label="Name" id="name" value=${name} change=${setName} maxlength="256" autofocus />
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

function ScheduleDialog({ policy, replace, close }) {
  const [name, setName] = useState('hourly');
  const [typed, setKept] = useState();
  const current = policy.Schedules.find((schedule) => schedule.ScheduleName === name)?.RetainCount;
  const kept = typed ?? current ?? USUAL_RETAIN_COUNT;
  const dangerous = Number(kept) < current;
  const options = Object.keys(INTERVALS).map((interval) => [interval, interval]);
  const submit = () =>
    replace(name, { ScheduleName: name, IntervalMinutes: INTERVALS[name], RetainCount: +kept });
  return html`
    <${FormDialog} title="Set a schedule" action="Save" ...${{ dangerous, submit, close }}>
      <${Select} label="Interval" id="interval" value=${name} change=${setName} ...${{ options }} />
      <${Field} label="Snapshots to keep" id="kept" value=${kept} change=${setKept} type="number" />
      ${dangerous && html`<p>It keeps ${current} now. Its oldest snapshots will be deleted.</p>`}
    <//>
  `;
}

function Schedules({ api, id, policy, reload }) {
  const replace = (name, ...added) => {
    const others = policy.Schedules.filter((schedule) => schedule.ScheduleName !== name);
    return api.putSnapshotPolicy(id, { Schedules: [...others, ...added] }).then(reload);
  };
  const set = html`
    <${DialogButton} label="Set schedule" dialog=${ScheduleDialog} ...${{ policy, replace }} />
  `;
  const actions = ({ ScheduleName: name }) => html`
    <${ConfirmButton} label="Remove" about="the schedule ${name}" submit=${() => replace(name)} />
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
