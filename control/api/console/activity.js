// Live throughput and latency: what the front-ends do, and did in the last two minutes.
import { bytes, count, milliseconds } from './format.js';
import { useLive } from './live.js';
import { Problem } from './parts.js';
import { ratesBetween } from './rates.js';
import { html, useRef } from './vendor/preact.js';

const EVERY_MS = 2000;
const POINTS = 60;
// Front-ends tell their numbers every two seconds, not when this page asks: between two answers may
// lie none of their messages, or two. Over ten seconds that hardly matters.
const ANSWERS = 6;

/** { frontEnds, each, points } or null while nobody knows; `points` are rates, newest last. */
export function useActivity(api, allowed) {
  const samples = useRef([]);
  const points = useRef([]);
  const load = async () => {
    if (!allowed) return null;
    const answer = await api.frontEnds();
    if (!answer.Complete && answer.FrontEnds.length === 0) return null;
    const now = { atMs: performance.now(), frontEnds: answer.FrontEnds };
    // After a pause, as in a tab that was hidden, the curve begins anew.
    const last = samples.current.at(-1);
    if (last && now.atMs - last.atMs > 3 * EVERY_MS) samples.current = points.current = [];
    samples.current = [...samples.current, now].slice(-ANSWERS);
    if (samples.current.length < 2)
      return { frontEnds: answer.FrontEnds, each: new Map(), points: [] };
    const rates = ratesBetween(samples.current[0], now);
    points.current = [...points.current, rates.all].slice(-POINTS);
    return { frontEnds: answer.FrontEnds, each: rates.each, points: points.current };
  };
  return useLive(load, () => (allowed ? EVERY_MS : 60_000), [api, allowed]);
}

const WIDTH = 240;
const HEIGHT = 44;
const FEWEST = 15; // points that take the whole width

// Values without a gap, as [x, y]. Latency has gaps, where nobody asked for anything.
function stretchesOf(values, top) {
  const step = WIDTH / (Math.max(values.length, FEWEST) - 1);
  const stretches = [[]];
  values.forEach((value, index) => {
    if (value === null) return stretches.push([]);
    const x = WIDTH - (values.length - 1 - index) * step;
    stretches.at(-1).push([x.toFixed(1), (HEIGHT - (value / top) * (HEIGHT - 3)).toFixed(1)]);
  });
  return stretches.filter((points) => points.length > 1);
}

function Curve({ values, top }) {
  const stretches = stretchesOf(values, top || 1);
  const line = (points) => `M${points.join('L')}`;
  const area = (points) => `${line(points)}V${HEIGHT}H${points[0][0]}Z`;
  return html`
    <svg viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" aria-hidden="true">
      <path class="area" d=${stretches.map(area).join('')} />
      <path d=${stretches.map(line).join('')} />
    </svg>
  `;
}

function Figure({ label, values, show }) {
  const last = values.at(-1) ?? null;
  const top = Math.max(...values.map((value) => value ?? 0));
  const text = last === null ? '–' : show(last);
  return html`
    <div class="figure">
      <dt>${label}</dt>
      <dd>${text}</dd>
      <${Curve} values=${values} top=${top} />
      <span class="peak">${top > 0 ? `peak ${show(top)}` : ''}</span>
    </div>
  `;
}

export function Activity({ activity }) {
  const points = activity.data?.points;
  if (activity.error) return html`<${Problem} error=${activity.error} />`;
  if (activity.data === null) {
    return html`<p class="note">Throughput and latency are not known yet.</p>`;
  }
  if (!points) return null;
  const values = (name) => points.map((point) => point[name]);
  return html`
    <section aria-label="Activity of the last two minutes">
      <dl class="figures">
        <${Figure} label="Read" values=${values('read')} show=${(value) => `${bytes(value)}/s`} />
        <${Figure}
          label="Written"
          values=${values('written')}
          show=${(value) => `${bytes(value)}/s`}
        />
        <${Figure}
          label="Requests"
          values=${values('requests')}
          show=${(value) => `${count(value)}/s`}
        />
        <${Figure} label="Latency" values=${values('latencyMs')} show=${milliseconds} />
      </dl>
    </section>
  `;
}
