// Graphs of a file system's CloudWatch metrics.
import { bytes, count, dateAndTime, rate } from './format.js';
import { useLive } from './live.js';
import { Problem, Section } from './parts.js';
import { html, useState } from './vendor/preact.js';

const REFRESH_MS = 15_000;
const POINTS = 60;
const HEIGHT = 100;
const RANGES = [
  [1, 'Last hour'],
  [6, 'Last 6 hours'],
  [24, 'Last day'],
  [7 * 24, 'Last week'],
  [14 * 24, 'Last 2 weeks'],
];

const percent = (value) => `${value.toFixed(1)}%`;
const perSecond = (value) => `${value < 10 ? value.toFixed(2) : count(value)}/s`;
const TOTAL = { Name: 'StorageClass', Value: 'Total' };

// Sum and SampleCount are drawn per second. `idle` stands for a period without a data point.
const GRAPHS = [
  { label: 'Read', metric: 'DataReadIOBytes', stat: 'Sum', show: rate, idle: 0 },
  { label: 'Written', metric: 'DataWriteIOBytes', stat: 'Sum', show: rate, idle: 0 },
  { label: 'Requests', metric: 'TotalIOBytes', stat: 'SampleCount', show: perSecond, idle: 0 },
  { label: 'Metered throughput', metric: 'MeteredIOBytes', stat: 'Sum', show: rate, idle: 0 },
  { label: 'Permitted throughput', metric: 'PermittedThroughput', stat: 'Minimum', show: rate },
  { label: 'I/O limit used', metric: 'PercentIOLimit', stat: 'Maximum', show: percent, top: 100 },
  { label: 'Connections', metric: 'ClientConnections', stat: 'Maximum', show: count, idle: 0 },
  { label: 'Storage', metric: 'StorageBytes', stat: 'Maximum', show: bytes, dimensions: [TOTAL] },
  { label: 'Burst credits', metric: 'BurstCreditBalance', stat: 'Minimum', show: bytes },
];

/** For each of GRAPHS, its points as { time, value }. The last period includes this minute. */
async function loadHistory(api, id, hours) {
  const period = (hours * 3600) / POINTS;
  const start = Math.ceil(api.nowMs() / 60_000) * 60 - hours * 3600;
  const query = ({ metric, stat, dimensions = [] }, index) => ({
    Id: `m${index}`,
    MetricStat: {
      Metric: {
        Namespace: 'AWS/EFS',
        MetricName: metric,
        Dimensions: [{ Name: 'FileSystemId', Value: id }, ...dimensions],
      },
      Period: period,
      Stat: stat,
    },
  });
  const { MetricDataResults: results } = await api.metricData({
    MetricDataQueries: GRAPHS.map(query),
    StartTime: start,
    EndTime: start + hours * 3600,
  });
  return GRAPHS.map(({ stat, idle }, index) => {
    const { Timestamps: times, Values: values } = results.find(({ Id }) => Id === `m${index}`);
    const divisor = stat === 'Sum' || stat === 'SampleCount' ? period : 1;
    const known = new Map(times.map((time, i) => [time, values[i] / divisor]));
    const pointAt = (time) => ({ time, value: known.get(time) ?? idle });
    return Array.from({ length: POINTS }, (_, i) => pointAt(start + i * period));
  });
}

// A step for each period. The figure is that under the pointer, or else of the last whole period.
function Graph({ label, show, top, points }) {
  const [pointed, setPointed] = useState();
  const peak = Math.max(...points.map(({ value }) => value ?? 0));
  const yOf = (value) => (HEIGHT - (value / (top ?? (peak || 1))) * (HEIGHT - 3)).toFixed(1);
  const path = (step) =>
    points.map(({ value }, x) => (value === undefined ? '' : step(x, yOf(value)))).join('');
  const line = (x, y) => `${points[x - 1]?.value === undefined ? 'M' : 'L'}${x},${y}h1`;
  const point = ({ clientX, currentTarget }) => {
    const { left, width } = currentTarget.getBoundingClientRect();
    setPointed(Math.floor(((clientX - left) / width) * POINTS));
  };
  const latest = points.at(-2).value === undefined ? points.at(-1) : points.at(-2);
  const { time, value } = points[pointed] ?? latest;
  return html`
    <div class="figure panel">
      <dt>${label}</dt>
      <dd>${value === undefined ? '–' : show(value)}</dd>
      <span class="peak">${points[pointed] ? dateAndTime(time) : `peak ${show(peak)}`}</span>
      <svg
        viewBox="0 0 ${POINTS} ${HEIGHT}"
        preserveAspectRatio="none"
        aria-hidden="true"
        onPointerMove=${point}
        onPointerLeave=${() => setPointed()}
      >
        <path class="area" d=${path((x, y) => `M${x},${y}h1V${HEIGHT}h-1Z`)} />
        <path d=${path(line)} />
      </svg>
      <dd class="note axis"><span>${dateAndTime(points[0].time)}</span><span>now</span></dd>
    </div>
  `;
}

export function History({ api, id }) {
  const [hours, setHours] = useState(1);
  const load = () => loadHistory(api, id, hours);
  const { data, error } = useLive(load, () => REFRESH_MS, [api, id, hours]);
  const onChange = (event) => setHours(Number(event.target.value));
  const range = html`
    <select id="range" aria-label="Time range" value=${hours} onChange=${onChange}>
      ${RANGES.map(([value, words]) => html`<option value=${value}>${words}</option>`)}
    </select>
  `;
  return html`
    <${Section} title="History" actions=${range}>
      <${Problem} error=${error} />
      <dl class="graphs">
        ${data?.map((points, index) => html`<${Graph} ...${GRAPHS[index]} points=${points} />`)}
      </dl>
    <//>
  `;
}
