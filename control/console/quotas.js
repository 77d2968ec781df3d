// A file system's quotas, a page at a time.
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
const GIB = 2 ** 30;
const ALMOST_FULL = 0.9; // as the alert

// By the member of the API that names a quota's subject.
const SUBJECTS = {
  Directory: { label: 'Directory', hint: '/ is the whole file system.' },
  AccessPointId: { label: 'Access point id' },
  Uid: { label: 'User id', type: 'number' },
  Gid: { label: 'Group id', type: 'number' },
};

function nameOf({ Type: type, Directory: directory, Uid: uid, Gid: gid }) {
  if (type === 'USER') return `user ${uid}`;
  return type === 'GROUP' ? `group ${gid}` : (directory ?? 'the file system');
}

function usage(used, limit, show) {
  if (!limit) return show(used);
  const tone = used >= ALMOST_FULL * limit ? 'bad' : 'good';
  return html`<${State} tone=${tone}>${show(used)} of ${show(limit)}<//>`;
}

const COLUMNS = [
  ['For', nameOf],
  ['Bytes', (quota) => usage(quota.UsedBytes, quota.MaxBytes, bytes)],
  ['Files', (quota) => usage(quota.UsedFiles, quota.MaxFiles, count)],
  ['State', (quota) => quota.State.toLowerCase()],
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
  const [subject, setSubject] = useState(
    quota ? { member: 'QuotaId', value: quota.QuotaId } : { member: 'Directory', value: '/' },
  );
  const [gib, setGib] = useState(quota?.MaxBytes ? quota.MaxBytes / GIB : '');
  const [files, setFiles] = useState(quota?.MaxFiles ?? '');
  const { member, value } = subject;
  const members = {
    [member]: SUBJECTS[member]?.type === 'number' ? Number(value) : value,
    MaxBytes: Math.ceil(gib * GIB),
    MaxFiles: Number(files),
  };
  const submit = () => api.putQuota(id, members).then(reload);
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

export function Quotas({ api, id }) {
  const [token, setToken] = useState();
  const load = () => api.quotas(id, token);
  const { data, error, reload } = useLive(load, () => REFRESH_MS, [api, id, token]);
  const editing = { api, id, reload, dialog: QuotaDialog };
  const actions = (quota) => {
    if (quota.TaggedResourceId) return `set by the tags of ${quota.TaggedResourceId}`;
    const about = `the quota of ${nameOf(quota)}`;
    const remove = () => api.deleteQuota(id, quota.QuotaId).then(reload);
    return html`
      <${DialogButton} label="Edit" about=${about} quota=${quota} ...${editing} />
      <${ConfirmButton} label="Delete" about=${about} submit=${remove} />
    `;
  };
  const turn = (label, to) => html`<button onClick=${() => setToken(to)}>${label}</button>`;
  return html`
    <${Section} title="Quotas" actions=${html`<${DialogButton} label="Set quota" ...${editing} />`}>
      <${Problem} error=${error} />
      <${Table}
        columns=${COLUMNS}
        rows=${data?.Quotas}
        keyOf=${(quota) => quota.QuotaId}
        actions=${actions}
        empty="No quotas."
      />
      <div class="actions">
        ${token && turn('First page')} ${data?.NextToken && turn('Next page', data.NextToken)}
      </div>
    <//>
  `;
}
