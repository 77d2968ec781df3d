// Recovery points and the jobs that create and restore them. They outlive their file system.
import { BackupFiles } from './backup_files.js';
import { BackupSchedule } from './backup_schedule.js';
import { bytes, dateAndTime, progress } from './format.js';
import { paceOfList, useLive } from './live.js';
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
import { newToken } from './token.js';
import { html, useState } from './vendor/preact.js';

const REFRESH_MS = 3000;
const SHOWN_JOBS = 10;

const idIn = (arn) => arn.slice(arn.lastIndexOf('/') + 1);
const pointId = (point) => point.RecoveryPointArn.split(':').pop();
const linkTo = (point) => `#/backups/${idIn(point.ResourceArn)}/${pointId(point)}`;

function stateOfPoint(point) {
  const state = point.Damaged ? 'damaged' : point.Status.toLowerCase();
  const verified = point.LastVerifiedDate && `Verified ${dateAndTime(point.LastVerifiedDate)}`;
  return html`
    <${State} tone=${state === 'completed' ? 'good' : 'bad'}>${state}<//>
    <div class="note">${point.StatusMessage ?? verified}</div>
    <${LostFiles} of=${point} />
  `;
}

const POINT_COLUMNS = [
  ['Taken', (point) => dateAndTime(point.CreationDate)],
  ['State', stateOfPoint],
  ['Vault', (point) => point.BackupVaultName],
  ['Size', (point) => bytes(point.BackupSizeInBytes)],
  ['Files', (point) => html`<a href=${linkTo(point)}>Browse</a>`],
  ['Expires', ({ CalculatedLifecycle: { DeleteAt: time } }) => (time ? dateAndTime(time) : '–')],
];

function stateOf(job) {
  const state = job.Partial ? 'partial' : (job.State ?? job.Status).toLowerCase();
  if (!job.CompletionDate) return html`<${State} tone="busy">${state}: ${progress(job)}<//>`;
  return html`<${State} tone=${state === 'completed' ? 'good' : 'bad'}>${state}<//>`;
}

function resultOf({ CreatedResourceArn: arn, Directory: directory, ...job }) {
  return html`
    ${arn && html`<a href="#/file-systems/${idIn(arn)}">${idIn(arn)}:${directory}</a>`}
    <div>${job.StatusMessage ?? (!arn && `${bytes(job.BytesTransferred)} copied`)}</div>
    <${LostFiles} of=${job} />
  `;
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
  const field = { id: 'days', member: 'Lifecycle.DeleteAfterDays', type: 'number', min: 1, hint: 'Empty: until it is deleted.' };
  return html`
    <${FormDialog} title="Back up now" action="Start" ...${{ submit, close }}>
      <${Field} label="Days to keep it" value=${days} change=${setDays} ...${field} />
    <//>
  `;
}

function RestoreDialog({ api, id, point, chosenPath = '', reload, close }) {
  const [path, setPath] = useState(chosenPath);
  const [intoSource, setIntoSource] = useState(false);
  const [token] = useState(newToken);
  const members = {
    RecoveryPointArn: point.RecoveryPointArn,
    IdempotencyToken: token,
    Metadata: {
      ...(intoSource ? { 'file-system-id': id } : { newFileSystem: 'true', MountTargets: 'true', SourcePorts: PRIVILEGED }),
      ItemsToRestore: JSON.stringify(path ? [path] : []),
    },
  };
  const submit = () => api.startRestore(members).then(reload);
  const title = `Restore the backup of ${dateAndTime(point.CreationDate)}`;
  return html`
    <${FormDialog} action="Restore" ...${{ title, submit, close }}>
      <p>This creates ${intoSource ? `a new directory in ${id}` : 'a new file system'}. Nothing is overwritten.</p>
      <${Problem} error=${point.Status === 'PARTIAL' && { message: point.StatusMessage }} />
      <${Field} label="Path" id="path" value=${path} change=${setPath} hint="Empty: everything." />
      <${Checkbox}
        label="Restore into a new directory of the source instead"
        value=${intoSource}
        change=${setIntoSource}
      />
    <//>
  `;
}

function RecentJobs({ jobs }) {
  return html`
    <${Section} title="Recent jobs">
      <${Table}
        columns=${JOB_COLUMNS}
        rows=${jobs}
        keyOf=${(job) => job.BackupJobId ?? job.RestoreJobId}
        empty="No recent jobs."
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
    <${RecentJobs} jobs=${data?.jobs} />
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
      <p>${on ? 'Existing backups stay until they expire.' : 'They follow the schedule of all file systems.'}</p>
    <//>
  </div>
  ${on && html`<${BackupSchedule} api=${api} />`}`;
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

function RecoveryPoint({ api, caller, id, wanted, names }) {
  const { data, error, reload } = useBackups(api, caller, id);
  const point = data?.points.find((each) => pointId(each) === wanted);
  const actionsOf = (chosenPath) => {
    const restoring = { api, id, point, chosenPath, reload, dialog: RestoreDialog };
    return html`<${DialogButton} label="Restore" about=${chosenPath} ...${restoring} />`;
  };
  const contents = () => {
    const { RecoveryPointArn: arn } = point;
    const restores = data.jobs.filter((job) => job.RestoreJobId && job.RecoveryPointArn === arn);
    const browsing = { api, arn, link: linkTo(point), names, actionsOf };
    return html`
      <div class="facts">
        <span>Taken ${dateAndTime(point.CreationDate)}</span>${stateOfPoint(point)}
      </div>
      ${restores.length > 0 && html`<${RecentJobs} jobs=${restores} />`}
      <${BackupFiles} key=${[wanted, ...names].join('/')} ...${browsing} />
    `;
  };
  return html`
    <a class="back" href="#/backups/${id}">Backups of ${point?.ResourceName ?? id}</a>
    <h1 tabindex="-1">Recovery point</h1>
    <${Problem} error=${error} />
    ${point ? contents() : data && html`<p class="note">This recovery point does not exist.</p>`}
  `;
}

const listPace = (items) => paceOfList(REFRESH_MS, items);

function WithoutBackup({ api, resources }) {
  const { data, error } = useLive(api.fileSystems, listPace, [api]);
  const backedUp = new Set(resources.map((resource) => idIn(resource.ResourceArn)));
  const link = ({ FileSystemId: id, Name: name }) => html`
    <a href="#/file-systems/${id}/backups">${name || id}</a><span class="id">${id}</span>
  `;
  const columns = [
    ['File system', link],
    ['Size', ({ SizeInBytes: size }) => (size.Timestamp ? bytes(size.Value) : '–')],
    ['Created', (fileSystem) => dateAndTime(fileSystem.CreationTime)],
  ];
  return html`
    <${Section} title="Without a backup">
      <${Problem} error=${error} />
      <${Table}
        columns=${columns}
        rows=${data?.filter((fileSystem) => !backedUp.has(fileSystem.FileSystemId))}
        keyOf=${(fileSystem) => fileSystem.FileSystemId}
        empty="Every file system has a recovery point."
      />
    <//>
  `;
}

function ProtectedFileSystems({ api }) {
  const { data, error } = useLive(api.protectedResources, listPace, [api]);
  const link = ({ ResourceArn: arn, ResourceName: name }) => html`
    <a href="#/backups/${idIn(arn)}">${name ?? idIn(arn)}</a><span class="id">${idIn(arn)}</span>
  `;
  const columns = [
    ['File system', link],
    ['Last good backup', ({ LastGoodBackupTime: time }) => (time ? dateAndTime(time) : html`<${State} tone="bad">none<//>`)],
  ];
  return html`
    <h1 tabindex="-1">Backups</h1>
    <${BackupSchedule} api=${api} />
    <${Problem} error=${error} />
    <${Table}
      columns=${columns}
      rows=${data}
      keyOf=${(resource) => resource.ResourceArn}
      empty="No backups. Start one on the page of a file system."
    />
    ${data && html`<${WithoutBackup} api=${api} resources=${data} />`}
  `;
}

/** A page that also reaches the backups of deleted file systems. */
export function AllBackups({ api, caller, place: [id, wanted, ...names] }) {
  if (wanted) return html`<${RecoveryPoint} ...${{ api, caller, id, wanted, names }} />`;
  return html`<${id ? BackupsOfOne : ProtectedFileSystems} ...${{ api, caller, id }} />`;
}
