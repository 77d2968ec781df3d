// A file system's default quotas, and its quotas: the fullest, or all a page at a time.
import { bytes, count } from './format.js';
import { useLive } from './live.js';
import {
  ConfirmButton,
  DialogButton,
  Field,
  FormDialog,
  Problem,
  Section,
  Select,
  State,
  Table,
} from './parts.js';
import { html, useState } from './vendor/preact.js';

const REFRESH_MS = 3000;
const MS_PER_QUOTA = 2; // the server reads all quotas to find the fullest
const GIB = 2 ** 30;
const ALMOST_FULL = 0.9; // as the alert

// By the member of the API that names a quota's subject.
const SUBJECTS = {
  Directory: { label: 'Directory', hint: '/ is the whole file system.' },
  AccessPointId: { label: 'Access point id' },
  Uid: { label: 'User id', type: 'number' },
  Gid: { label: 'Group id', type: 'number' },
  EachDirectory: { label: 'Each directory in', hint: 'A default, also for future directories.' },
  EachOwner: { label: 'The owner of each directory in', hint: 'A default; root is exempt.' },
};

const isDefault = (quota) => 'ByOwner' in quota;

function subjectOf(quota) {
  if (!quota) return { member: 'Directory', value: '/' };
  if (!isDefault(quota)) return { member: 'QuotaId', value: quota.QuotaId };
  return { member: quota.ByOwner ? 'EachOwner' : 'EachDirectory', value: quota.Directory };
}

function nameOf(quota) {
  const { Type: type, Directory: directory, Uid: uid, Gid: gid } = quota;
  if (isDefault(quota)) return `each ${quota.ByOwner ? 'owner' : 'directory'} in ${directory}`;
  if (type === 'USER') return `user ${uid}`;
  return type === 'GROUP' ? `group ${gid}` : (directory ?? 'the file system');
}

function usage(used, limit, show) {
  if (used === undefined) return limit ? show(limit) : 'no limit';
  if (!limit) return show(used);
  const tone = used >= ALMOST_FULL * limit ? 'bad' : 'good';
  return html`<${State} tone=${tone}>${show(used)} of ${show(limit)}<//>`;
}

const COLUMNS = [
  ['For', nameOf],
  ['Bytes', (quota) => usage(quota.UsedBytes, quota.MaxBytes, bytes)],
  ['Files', (quota) => usage(quota.UsedFiles, quota.MaxFiles, count)],
  ['State', (quota) => quota.State?.toLowerCase() ?? 'default'],
];

function SubjectFields({ subject: { member, value }, change }) {
  return html`
    <${Select}
      label="For"
      id="member"
      value=${member}
      change=${(chosen) => change({ member: chosen, value: '' })}
      options=${Object.entries(SUBJECTS).map(([name, { label }]) => [name, label])}
    />
    <${Field}
      id="subject"
      value=${value}
      change=${(typed) => change({ member, value: typed })}
      required
      ...${SUBJECTS[member]}
    />
  `;
}

function QuotaDialog({ api, id, quota, reload, close }) {
  const [subject, setSubject] = useState(subjectOf(quota));
  const [gib, setGib] = useState(quota?.MaxBytes ? quota.MaxBytes / GIB : '');
  const [files, setFiles] = useState(quota?.MaxFiles ?? '');
  const { member, value } = subject;
  const limits = { MaxBytes: Math.ceil(gib * GIB), MaxFiles: Number(files) };
  const named = SUBJECTS[member]?.type === 'number' ? Number(value) : value;
  const put = () =>
    member.startsWith('Each')
      ? api.putDefaultQuota(id, { Directory: value, ByOwner: member === 'EachOwner', ...limits })
      : api.putQuota(id, { [member]: named, ...limits });
  const submit = () => put().then(reload);
  const title = quota ? `Quota of ${nameOf(quota)}` : 'Set a quota';
  const limit = { type: 'number', min: 0, placeholder: 'No limit' };
  return html`
    <${FormDialog} action="Save" ...${{ title, submit, close }}>
      ${!quota && html`<${SubjectFields} subject=${subject} change=${setSubject} />`}
      <div class="pair">
        <${Field} label="GiB" id="gib" value=${gib} change=${setGib} step="any" ...${limit} />
        <${Field} label="Files" id="files" value=${files} change=${setFiles} ...${limit} />
      </div>
    <//>
  `;
}

const FULLEST = { Fullest: true };
const FIRST_PAGE = {};

export function Quotas({ api, id }) {
  const [query, setQuery] = useState(FULLEST);
  const load = () => api.quotas(id, query);
  const pauseMs = (last) => Math.max(REFRESH_MS, MS_PER_QUOTA * (last?.NumberOfQuotas ?? 0));
  const { data, error, reload } = useLive(load, pauseMs, [api, id, query]);
  const editing = { api, id, reload, dialog: QuotaDialog };
  const actions = (quota) => {
    if (quota.TaggedResourceId) return `set by the tags of ${quota.TaggedResourceId}`;
    const about = `the quota of ${nameOf(quota)}`;
    if (quota.DefaultOf)
      return html`<${DialogButton} label="Override" about=${about} quota=${quota} ...${editing} />`;
    const remove = () =>
      isDefault(quota)
        ? api.deleteDefaultQuota(id, quota.Directory)
        : api.deleteQuota(id, quota.QuotaId);
    return html`
      <${DialogButton} label="Edit" about=${about} quota=${quota} ...${editing} />
      <${ConfirmButton} label="Delete" about=${about} submit=${() => remove().then(reload)} />
    `;
  };
  const turn = (label, to) => html`<button onClick=${() => setQuery(to)}>${label}</button>`;
  const isCut = data?.NumberOfQuotas > data?.Quotas.length;
  return html`
    <${Section} title="Quotas" actions=${html`<${DialogButton} label="Set quota" ...${editing} />`}>
      <${Problem} error=${error} />
      ${isCut &&
      html`<p class="note">The ${data.Quotas.length} fullest of ${count(data.NumberOfQuotas)}.</p>`}
      <${Table}
        columns=${COLUMNS}
        rows=${data && [...(data.DefaultQuotas ?? []), ...data.Quotas]}
        keyOf=${(quota) => quota.QuotaId ?? quota.Directory}
        actions=${actions}
        empty="No quotas."
      />
      <div class="actions">
        ${isCut && turn('List all', FIRST_PAGE)} ${query !== FULLEST && turn('Fullest', FULLEST)}
        ${query.NextToken && turn('First page', FIRST_PAGE)}
        ${data?.NextToken && turn('Next page', { NextToken: data.NextToken })}
      </div>
    <//>
  `;
}
