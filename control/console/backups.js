// Recovery points and the jobs that create and restore them. They outlive their file system.
import { bytes, dateAndTime, progress } from './format.js';
import { useLive } from './live.js';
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
import { newToken } from './token.js';
import { html, useState } from './vendor/preact.js';

const REFRESH_MS = 3000;
const SHOWN_JOBS = 10;

const idIn = (arn) => arn.slice(arn.lastIndexOf('/') + 1);

const POINT_COLUMNS = [
  ['Taken', (point) => dateAndTime(point.CreationDate)],
  ['Vault', (point) => point.BackupVaultName],
  ['Size', (point) => bytes(point.BackupSizeInBytes)],
  ['Expires', ({ CalculatedLifecycle: { DeleteAt: time } }) => (time ? dateAndTime(time) : '–')],
];

function stateOf(job) {
  const state = (job.State ?? job.Status).toLowerCase();
  if (!job.CompletionDate) return html`<${State} tone="busy">${state}: ${progress(job)}<//>`;
  return html`<${State} tone=${state === 'completed' ? 'good' : 'bad'}>${state}<//>`;
}

function resultOf({ CreatedResourceArn: arn, Directory: directory, ...job }) {
  if (arn) return html`<a href="#/file-systems/${idIn(arn)}">${idIn(arn)}:${directory}</a>`;
  return job.StatusMessage ?? `${bytes(job.BytesTransferred)} copied`;
}

const JOB_COLUMNS = [
  ['Job', (job) => (job.BackupJobId ? 'Backup' : 'Restore')],
  ['Requested', (job) => dateAndTime(job.CreationDate)],
  ['State', stateOf],
  ['Result', resultOf],
];

function useBackups(api, { Region: region, Account: account }, id) {
  const arn = `arn:aws:elasticfilesystem:${region}:${account}:file-system/${id}`;
  const load = async () => {
    const lists = [api.recoveryPoints(arn), api.backupJobs(), api.restoreJobs()];
    const [points, ...jobs] = await Promise.all(lists);
    const own = jobs.flat().filter((job) => (job.SourceResourceArn ?? job.ResourceArn) === arn);
    own.sort((one, other) => other.CreationDate - one.CreationDate);
    return { points, jobs: own.slice(0, SHOWN_JOBS) };
  };
  return useLive(load, () => REFRESH_MS, [api, id]);
}

function BackupDialog({ api, id, reload, close }) {
  const [days, setDays] = useState('35');
  const [token] = useState(newToken);
  const members = {
    ResourceArn: id,
    BackupVaultName: 'Default',
    IdempotencyToken: token,
    Lifecycle: days ? { DeleteAfterDays: Number(days) } : undefined,
  };
  const submit = () => api.startBackup(members).then(reload);
  const field = { id: 'days', type: 'number', min: 1, hint: 'Empty: until it is deleted.' };
  return html`
    <${FormDialog} title="Back up now" action="Start" ...${{ submit, close }}>
      <${Field} label="Days to keep it" value=${days} change=${setDays} ...${field} />
    <//>
  `;
}

function RestoreDialog({ api, id, point, reload, close }) {
  const [path, setPath] = useState('');
  const [intoSource, setIntoSource] = useState(false);
  const [token] = useState(newToken);
  const members = {
    RecoveryPointArn: point.RecoveryPointArn,
    IdempotencyToken: token,
    Metadata: {
      ...(intoSource ? { 'file-system-id': id } : { newFileSystem: 'true' }),
      ItemsToRestore: JSON.stringify(path ? [path] : []),
    },
  };
  const submit = () => api.startRestore(members).then(reload);
  const title = `Restore the backup of ${dateAndTime(point.CreationDate)}`;
  return html`
    <${FormDialog} action="Restore" ...${{ title, submit, close }}>
      <p>This creates a new file system. Nothing is overwritten.</p>
      <${Field} label="Path" id="path" value=${path} change=${setPath} hint="Empty: everything." />
      <${Checkbox}
        label="Restore into a new directory of the source instead"
        checked=${intoSource}
        change=${setIntoSource}
      />
    <//>
  `;
}

function PointsAndJobs({ api, id, backups: { data, error, reload }, actions }) {
  const actionsOf = (point) => {
    const about = `the backup of ${dateAndTime(point.CreationDate)}`;
    const restoring = { api, id, point, reload, dialog: RestoreDialog };
    const remove = () => api.deleteRecoveryPoint(point).then(reload);
    return html`
      <${DialogButton} label="Restore" about=${about} ...${restoring} />
      <${ConfirmButton} label="Delete" about=${about} submit=${remove}>
        <p>This can't be undone. Other recovery points stay complete.</p>
      <//>
    `;
  };
  return html`
    <${Section} title="Recovery points" actions=${actions}>
      <${Problem} error=${error} />
      <${Table}
        columns=${POINT_COLUMNS}
        rows=${data?.points}
        keyOf=${(point) => point.RecoveryPointArn}
        actions=${actionsOf}
        empty="No recovery points."
      />
    <//>
    <${Section} title="Recent jobs">
      <${Table}
        columns=${JOB_COLUMNS}
        rows=${data?.jobs}
        keyOf=${(job) => job.BackupJobId ?? job.RestoreJobId}
        empty="No recent jobs."
      />
    <//>
  `;
}

function DailyBackups({ api, id }) {
  const load = () => api.hasDailyBackups(id);
  const { data: on, error, reload } = useLive(load, () => REFRESH_MS, [api, id]);
  if (on === undefined) return html`<${Problem} error=${error} />`;
  const submit = () => api.setDailyBackups(id, !on).then(reload);
  const label = on ? 'Turn off' : 'Turn on';
  return html`<div class="facts">
    Daily backups are ${on ? 'on' : 'off'}.
    <${ConfirmButton} about="daily backups" dangerous=${on} ...${{ label, submit }}>
      <p>Each daily backup is kept for 35 days.</p>
    <//>
  </div>`;
}

/** A tab of a file system. */
export function Backups({ api, caller, id }) {
  const backups = useBackups(api, caller, id);
  const starting = { api, id, reload: backups.reload, dialog: BackupDialog };
  const actions = html`<${DialogButton} label="Back up now" ...${starting} />`;
  return html`
    <${DailyBackups} api=${api} id=${id} />
    <${PointsAndJobs} ...${{ api, id, backups, actions }} />
  `;
}

function BackupsOfOne({ api, caller, id }) {
  return html`
    <a class="back" href="#/backups">Backups</a>
    <h1 tabindex="-1">Backups of ${id}</h1>
    <${PointsAndJobs} api=${api} id=${id} backups=${useBackups(api, caller, id)} />
  `;
}

function ProtectedFileSystems({ api }) {
  const { data, error } = useLive(api.protectedResources, () => REFRESH_MS, [api]);
  const link = ({ ResourceArn: arn, ResourceName: name }) => html`
    <a href="#/backups/${idIn(arn)}">${name ?? idIn(arn)}</a><span class="id">${idIn(arn)}</span>
  `;
  const columns = [
    ['File system', link],
    ['Last backup', (resource) => dateAndTime(resource.LastBackupTime)],
  ];
  return html`
    <h1 tabindex="-1">Backups</h1>
    <${Problem} error=${error} />
    <${Table}
      columns=${columns}
      rows=${data}
      keyOf=${(resource) => resource.ResourceArn}
      empty="No backups. Start one on the page of a file system."
    />
  `;
}

/** A page that also reaches the backups of deleted file systems. */
export function AllBackups({ api, caller, id }) {
  return html`<${id ? BackupsOfOne : ProtectedFileSystems} ...${{ api, caller, id }} />`;
}
