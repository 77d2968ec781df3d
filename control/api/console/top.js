// The busiest clients and directories of a file system in the last seconds.
import { count, milliseconds, rate } from './format.js';
import { useLive } from './live.js';
import { NumberTable, Problem } from './parts.js';
import { html } from './vendor/preact.js';

const EVERY_MS = 2000;
const ROWS = 10;

const clientOf = ({ IpAddress: address, AccessPointId: point }) =>
  html`<span class="mono">${address}</span>${point && html`<span class="id">${point}</span>`}`;

const LOAD = [
  ['Requests', (one) => `${count(one.RequestsPerSecond)}/s`],
  ['Metered', (one) => rate(one.MeteredBytesPerSecond)],
];
const CLIENTS = [
  ['Client', clientOf],
  ...LOAD,
  ['Read', (one) => rate(one.ReadBytesPerSecond)],
  ['Written', (one) => rate(one.WrittenBytesPerSecond)],
  ['Latency', (one) => milliseconds(one.RequestMicroseconds / 1000)],
  ['p99', (one) => milliseconds(one.P99Microseconds / 1000)],
  ['Waited', (one) => milliseconds(one.WaitedMicroseconds / 1000)],
];
const DIRECTORIES = [
  ['Directory', (one) => (one.Path ? html`<span class="mono">${one.Path}</span>` : 'not known')],
  ...LOAD,
];

const table = (columns, rows = []) =>
  rows.length > 0 && html`<${NumberTable} columns=${columns} rows=${rows.slice(0, ROWS)} />`;

export function Top({ api, id }) {
  const { data, error } = useLive(
    () => api.activity(id),
    () => EVERY_MS,
    [api, id],
  );
  return html`
    <section aria-labelledby="top">
      <h2 id="top">Top clients and directories</h2>
      <${Problem} error=${error} />
      ${data?.Clients.length === 0 && html`<p class="note">No requests in the last seconds.</p>`}
      ${table(CLIENTS, data?.Clients)} ${table(DIRECTORIES, data?.Directories)}
    </section>
  `;
}
