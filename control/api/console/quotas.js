// A file system's default quotas, and its quotas: the fullest, or all a page at a time.
import { bytes, count, owner } from './format.js';
import { useLive } from './live.js';
import {
  ConfirmButton,
  DialogButton,
  EditDialog,
  Field,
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
const MOST = 2 ** 60; // bytes of a limit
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
  const { Type: type, Directory: directory } = quota;
  if (isDefault(quota)) return `each ${quota.ByOwner ? 'owner' : 'directory'} in ${directory}`;
  if (type === 'USER') return `user ${owner(quota)}`;
  return type === 'GROUP' ? `group ${owner(quota)}` : (directory ?? 'the file system');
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
      member=${namesDefault({ member }) ? 'Directory' : member}
      required
      ...${SUBJECTS[member]}
    />
  `;
}

const namesDefault = ({ member }) => member.startsWith('Each');
const membersOf = ({ member, value }) => ({ [member]: SUBJECTS[member]?.type ? Number(value) : value });
const normalPath = (path) => `/${path.split('/').filter((name) => name && name !== '.').join('/')}`;

// A directory has one default, so another kind would replace it and remove the quotas that it gave.
async function readDefault(api, id, { member, value }) {
  const { DefaultQuotas: defaults = [] } = await api.quotas(id, { MaxResults: 1 });
  const found = defaults.find((each) => each.Directory === normalPath(value));
  if (!found || subjectOf(found).member === member) return found;
  throw new Error(`There is a default for ${nameOf(found)}. A directory has only one: delete that first.`);
}

async function readLimits(api, id, subject) {
  const find = () => (namesDefault(subject) ? readDefault(api, id, subject) : api.quota(id, membersOf(subject)));
  const { MaxBytes: size, MaxFiles: files } = (subject.value && (await find())) || {};
  return { gib: size ? String(size / GIB) : '', files: files ? String(files) : '' };
}

// The API keeps a limit that is left out.
function saveLimits(api, id, subject, { gib, files }) {
  const limits = {
    ...(gib !== undefined && { MaxBytes: Math.ceil(gib * GIB) }),
    ...(files !== undefined && { MaxFiles: Number(files) }),
  };
  if (!namesDefault(subject)) return api.putQuota(id, { ...membersOf(subject), ...limits });
  return api.putDefaultQuota(id, { Directory: subject.value, ByOwner: subject.member === 'EachOwner', ...limits });
}

function QuotaDialog({ api, id, quota, reload, close }) {
  const [subject, setSubject] = useState(subjectOf(quota));
  const read = () => readLimits(api, id, subject);
  const save = (_, changes) => saveLimits(api, id, subject, changes).then(reload);
  const title = quota ? `Quota of ${nameOf(quota)}` : 'Set a quota';
  const limit = { type: 'number', min: 0, placeholder: 'No limit' };
  const fields = (_, field) => html`
    <div class="pair">
      <${Field} label="GiB" ...${field('gib')} step="any" max=${MOST / GIB} ...${limit} />
      <${Field} label="Files" ...${field('files')} member="MaxFiles" ...${limit} />
    </div>
  `;
  return html`
    <${EditDialog} ...${{ title, subject, read, fields, save, close }}>
      ${!quota && html`<${SubjectFields} subject=${subject} change=${setSubject} />`}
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
