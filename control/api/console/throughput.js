// A file system's throughput mode, what the mode permits, and how long its credits last.
import { bytes, duration, rate } from './format.js';
import { DialogButton, EditDialog, Field, Problem, Select } from './parts.js';
import { html } from './vendor/preact.js';

// Bursting at the full rate spends a new file system's credits in about this time.
const WARN_SECONDS = 6 * 3600;

const NAMES = { bursting: 'Bursting', provisioned: 'Provisioned', elastic: 'Elastic' };
const HINTS = {
  '': 'There are no limits unless an administrator has turned them on.',
  bursting: 'The rate grows with what is stored. Credits allow more for some hours.',
  provisioned: 'At least this rate. After a change it cannot be lowered or left for 24 hours.',
  elastic: 'The highest rates, without credits. Archive needs this mode.',
};

/** The members of the API for what ModeFields has chosen. */
export const modeMembers = ({ mode, mibps }) => ({
  ThroughputMode: mode || undefined,
  ProvisionedThroughputInMibps: mode === 'provisioned' ? Number(mibps) : undefined,
});

/** `mode` and `mibps` are the properties of a field each. The empty mode is the cluster's default. */
export function ModeFields({ mode, mibps, withDefault }) {
  return html`
    <${Select}
      label="Throughput mode"
      ...${mode}
      options=${Object.entries(withDefault ? { '': "The cluster's default", ...NAMES } : NAMES)}
      hint=${HINTS[mode.value]}
    />
    ${
      mode.value === 'provisioned' &&
      html`<${Field}
        label="MiB per second"
        member="ProvisionedThroughputInMibps"
        ...${mibps}
        type="number"
        min="1"
        step="any"
        required
      />`
    }
  `;
}

function ModeDialog({ api, id, meter, reload, close }) {
  const read = async () => {
    const { ThroughputMode: mode, ProvisionedThroughputInMibps: mibps = '' } = await api.fileSystem(id);
    return { mode, mibps: String(mibps) };
  };
  const save = (values) => api.updateFileSystem(id, modeMembers(values)).then(reload);
  const turnsLimitsOn = !meter.Settings.Enforced && meter.Settings.Limits === 'default';
  const fields = (_, field) => html`
    <${ModeFields} mode=${field('mode')} mibps=${field('mibps')} />
    ${turnsLimitsOn && html`<p>A change turns the mode's limits on, if the cluster permits any.</p>`}
  `;
  return html`<${EditDialog} title="Change the throughput mode" ...${{ read, fields, save, close }} />`;
}

export function CreditWarning({ meter }) {
  const seconds = meter?.Throughput?.CreditSecondsLeft ?? Infinity;
  if (seconds > WARN_SECONDS) return null;
  const when = seconds === 0 ? 'are used up' : `end in ${duration(seconds)} at the present load`;
  const after = rate(meter.Throughput.ThroughputWithoutCredits);
  const advice = 'Provision more, or choose elastic.';
  const message = `Burst credits ${when}. Without them clients get ${after}. ${advice}`;
  return html`<${Problem} error=${{ message }} />`;
}

export function ThrottlingWarning({ id, meter }) {
  const percent = meter?.Throughput?.PercentThrottled;
  if (!percent) return null;
  const lift = html`<code>openefs fs update ${id} --limits off</code> lifts those of the mode.`;
  return html`<p class="problem">
    A throughput limit delayed ${percent}% of the requests in the last 5 minutes.${' '}
    ${meter.Settings.Enforced && lift}
  </p>`;
}

const figure = (label, value, note) => html`
  <div class="figure">
    <dt>${label}</dt>
    <dd>${value}</dd>
    <dd class="note">${note}</dd>
  </div>
`;

function ratesText({ GuaranteedMibps: guaranteed, HighestMibps: highest }) {
  const parts = [
    guaranteed && `${rate(guaranteed * 2 ** 20)} guaranteed`,
    highest && `at most ${rate(highest * 2 ** 20)}`,
  ];
  return parts.filter(Boolean).join(', ');
}

function credits({ BurstCreditBalance: balance, CreditSecondsLeft: seconds }) {
  if (balance === undefined) return ['–', 'not needed'];
  if (seconds === undefined) return [bytes(balance), 'no shortage at this load'];
  const lasts = seconds > 7 * 86400 ? 'more than a week' : duration(seconds);
  return [bytes(balance), `for ${lasts} at this load`];
}

function Figures({ fileSystem, meter: { Settings: settings, Throughput: now } }) {
  if (!now) return html`<p class="note">Not known at the moment.</p>`;
  const limits = settings.Enforced ? 'limits are on' : 'limits are off';
  const permitted = now.PermittedThroughput ? rate(now.PermittedThroughput) : 'No limit';
  return html`
    <dl class="figures">
      ${figure('Mode', NAMES[fileSystem.ThroughputMode], limits)}
      ${figure('Permitted', permitted, ratesText(settings))}
      ${figure('Used, 5-minute mean', rate(now.MeteredBytesPerSecond), 'reads count a third')}
      ${figure('Burst credits', ...credits(now))}
    </dl>
  `;
}

export function Throughput(properties) {
  return html`
    <section aria-labelledby="throughput">
      <header class="title">
        <h2 id="throughput">Throughput</h2>
        <${DialogButton} label="Change mode" dialog=${ModeDialog} ...${properties} />
      </header>
      <${Figures} ...${properties} />
    </section>
  `;
}
