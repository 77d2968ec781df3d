// How much file data still fits, and each disk with its fill and its next step.
import { bytes } from './format.js';
import { Section, State, Table } from './parts.js';
import { html } from './vendor/preact.js';

const FILLING_PERCENT = 85; // as in control/status/disks.h
const NEARLY_FULL_PERCENT = 95;

export function Fill({ disk: { used_percent: percent } }) {
  if (percent === null) return '–';
  const limits = { max: 100, low: FILLING_PERCENT - 1, high: NEARLY_FULL_PERCENT, optimum: 0 };
  return html`<span class="fill"><meter ...${limits} value=${percent} aria-label="Fill"></meter>${percent}%</span>`;
}

export const pathOf = (disk) => disk.path || `${disk.role}/${disk.id}`;

export function stateOf({ usable, state }) {
  if (!usable || state === 'full') return ['bad', state];
  return [state === 'ok' ? 'good' : 'busy', state];
}

function Condition({ disk }) {
  const [tone, word] = stateOf(disk);
  return html`
    <${State} tone=${tone}>${word}<//>
    ${disk.command && html`<div class="note"><code>${disk.command}</code> (${disk.hint})</div>`}
  `;
}

const COLUMNS = [
  ['Host', (disk) => disk.host],
  ['Path', pathOf],
  ['Node', (disk) => `${disk.role}/${disk.id}`],
  ['Size', (disk) => (disk.used_percent === null ? '–' : bytes(disk.total_bytes))],
  ['Fill', (disk) => html`<${Fill} disk=${disk} />`],
  ['State', (disk) => html`<${Condition} disk=${disk} />`],
];

function Space({ pool, available_bytes: free, total_bytes: total, fills_first: disk }) {
  return html`<p>
    <strong>${bytes(free)} free</strong> of ${bytes(total)} for files${pool === 'standard' ? '' : ` (${pool})`}.
    ${' '}The disk ${disk} fills first.
  </p>`;
}

export function Disks({ status: { capacity, disks = [], progress, usable_space: spaces = [] } }) {
  const [used, free] = [bytes(capacity.used_bytes), bytes(capacity.free_bytes)];
  return html`
    <${Section} title="Storage">
      <div class="panel prose">
        ${spaces.map(Space)}
        <p>Capacity: ${used} used, ${free} free of ${bytes(capacity.total_bytes)} (raw)</p>
        ${progress.map((line) => html`<p>${line}</p>`)}
      </div>
    <//>
    <${Section} title="Disks">
      <div class="whole-words">
        <${Table} columns=${COLUMNS} rows=${disks} keyOf=${(disk) => `${disk.role}/${disk.id}`} empty="None." />
      </div>
    <//>
  `;
}
