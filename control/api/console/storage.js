// What a file system holds in each storage class, and the life cycle that moves its files.
import { bytes, count, several } from './format.js';
import { DialogButton, EditDialog, NumberTable, Select, State } from './parts.js';
import { html } from './vendor/preact.js';

const AFTER = [0, 1, 7, 14, 30, 60, 90, 180, 270, 365].map((days) => [
  days,
  days === 0 ? 'Never' : `After ${several(days, 'day')} without access`,
]);
const BACK = [
  [0, 'Never'],
  [1, 'At the first access'],
];

const COLUMNS = [
  ['Class', (one) => (one.Name === 'IA' ? 'Infrequent Access' : one.Name)],
  ['Size', (one) => bytes(one.Bytes)],
  ['Objects', (one) => count(one.Objects)],
  ['Small-file overhead', (one) => bytes(one.OverheadBytes)],
];

const ruleOf = (days) => (days === 1 ? 'AFTER_1_DAY' : `AFTER_${days}_DAYS`);

const policiesOf = ({ IAAfterDays: ia, ArchiveAfterDays: archive, BackAfterAccess: back }) =>
  [
    ia && { TransitionToIA: ruleOf(ia) },
    archive && { TransitionToArchive: ruleOf(archive) },
    back && { TransitionToPrimaryStorageClass: 'AFTER_1_ACCESS' },
  ].filter(Boolean);

const RULES = {
  IAAfterDays: { label: 'To Infrequent Access', options: AFTER },
  ArchiveAfterDays: { label: 'To Archive', options: AFTER, hint: 'Archive needs the mode Elastic.' },
  BackAfterAccess: { label: 'Back to Standard', options: BACK },
};

function LifecycleDialog({ api, id, reload, close }) {
  const read = async () => {
    const { Settings: settings } = await api.meter(id);
    return Object.fromEntries(Object.keys(RULES).map((name) => [name, Number(settings[name] ?? 0)]));
  };
  const save = (values) => api.putLifecycle(id, policiesOf(values)).then(reload);
  const fields = (_, field) =>
    Object.entries(RULES).map(([name, look]) => {
      const change = (text) => field(name).change(Number(text));
      return html`<${Select} ...${look} ...${field(name)} change=${change} />`;
    });
  return html`<${EditDialog} title="Change the life cycle" ...${{ read, fields, save, close }} />`;
}

function lifecycleText({ IAAfterDays: ia, ArchiveAfterDays: archive, BackAfterAccess: back }) {
  const moves = [
    ia && `to Infrequent Access after ${several(ia, 'day')} without access`,
    archive && `to Archive after ${several(archive, 'day')}`,
    back && 'back to Standard at the first access',
  ].filter(Boolean);
  return moves.length > 0 ? `Files move ${moves.join(', ')}.` : 'Files stay in their class.';
}

function Progress({ storage: { MovingFiles: moving, OverdueHours: behind, UnindexedObjects: waiting } }) {
  const busy = (text) => html`<${State} tone="busy">${text}<//>`;
  return [
    moving > 0 && busy(`moving ${several(moving, 'file')}`),
    behind > 0 && busy(`${several(behind, 'hour')} behind the policy`),
    waiting > 0 && busy(`up to ${several(waiting, 'object')} not looked at yet`),
  ];
}

export function Storage(properties) {
  const { Settings: settings, Storage: storage } = properties.meter;
  return html`
    <section aria-labelledby="storage">
      <header class="title">
        <h2 id="storage">Storage classes</h2>
        <${DialogButton} label="Change life cycle" dialog=${LifecycleDialog} ...${properties} />
      </header>
      ${storage && html`<${NumberTable} columns=${COLUMNS} rows=${storage.Classes} />`}
      <p class="facts">
        ${lifecycleText(settings)} ${storage && html`<${Progress} storage=${storage} />`}
      </p>
    </section>
  `;
}
