// The busiest clients, users and directories of a file system in the last minutes or seconds.
import { count, milliseconds, owner, rate } from './format.js';
import { useLive } from './live.js';
import { NumberTable, Problem } from './parts.js';
import { html, useState } from './vendor/preact.js';

const EVERY_MS = 2000;
const ROWS = 10;

const clientOf = ({ IpAddress: address, AccessPointId: point }) =>
  html`<span class="mono">${address}</span>${point && html`<span class="id">${point}</span>`}`;

const LOAD = [
  ['Requests', (one) => `${one.RequestsPerSecond > 0 ? count(one.RequestsPerSecond) : '< 1'}/s`],
  ['Metered', (one) => rate(one.MeteredBytesPerSecond)],
];
const REQUESTS = [
  ...LOAD,
  ['Read', (one) => rate(one.ReadBytesPerSecond)],
  ['Written', (one) => rate(one.WrittenBytesPerSecond)],
  ['Latency', (one) => milliseconds(one.RequestMicroseconds / 1000)],
  ['p99', (one) => milliseconds(one.P99Microseconds / 1000)],
  ['Waited', (one) => milliseconds(one.WaitedMicroseconds / 1000)],
];
const CLIENTS = [['Client', clientOf], ...REQUESTS];
const USERS = [['User', (one) => `user ${owner(one)}`], ...REQUESTS];
const DIRECTORIES = [
  ['Directory', (one) => (one.Path ? html`<span class="mono">${one.Path}</span>` : 'not known')],
  ...LOAD,
];

const table = (columns, rows = []) =>
  rows.length > 0 && html`<${NumberTable} columns=${columns} rows=${rows.slice(0, ROWS)} />`;

export function Top({ api, id }) {
  const [period, setPeriod] = useState('minutes');
  const { data, error } = useLive(
    () => api.activity(id, period === 'minutes'),
    () => EVERY_MS,
    [api, id, period],
  );
  return html`
    <section aria-labelledby="top">
      <header class="title">
        <h2 id="top">Top clients, users and directories</h2>
        <select id="period" aria-label="Period" value=${period} onChange=${(event) => setPeriod(event.target.value)}>
          <option value="minutes">Last five minutes</option>
          <option value="seconds">Last seconds</option>
        </select>
      </header>
      <${Problem} error=${error} />
      ${data?.Clients.length === 0 && html`<p class="note">No requests in the last ${period}.</p>`}
      ${table(CLIENTS, data?.Clients)} ${table(USERS, data?.Users)} ${table(DIRECTORIES, data?.Directories)}
    </section>
  `;
}
