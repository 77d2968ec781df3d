// The server's verdict on the cluster, as `openefs cluster status` begins with it.
import { Copyable, State } from './parts.js';
import { html } from './vendor/preact.js';

const TONES = { healthy: 'good', degraded: 'busy', unavailable: 'bad', unknown: 'bad' };

/** { tone, text } of a live status. An old verdict does not count once the server fails. */
export function summary(cluster) {
  const text = (!cluster.error && cluster.data?.verdict) || 'unknown';
  return { tone: TONES[text], text };
}

function Findings({ title, findings, next }) {
  if (findings.length === 0) return null;
  const item = ({ text, command, hint }) => {
    const isNew = command && `${command} ${hint}` !== next;
    return html`<li>
      ${text} ${isNew && html`<div class="note"><code>${command}</code> (${hint})</div>`}
    </li>`;
  };
  return html`<h3>${title}</h3>
    <ul>
      ${findings.map(item)}
    </ul>`;
}

function Details({ status }) {
  const next = `${status.next_command} ${status.next_hint}`;
  const notes = status.findings.filter((finding) => finding.verdict === 'healthy');
  const problems = status.findings.filter((finding) => !notes.includes(finding));
  return html`
    <p><strong>Data: ${status.data_safety}.</strong> ${status.data_reason}</p>
    ${
      status.next_command &&
      html`<p><strong>Next</strong> (${status.next_hint}):</p>
        <${Copyable} text=${status.next_command} what="the next command" />`
    }
    <${Findings} title="Problems" findings=${problems} next=${next} />
    <${Findings} title="Notes" findings=${notes} next=${next} />
  `;
}

export function Verdict({ cluster }) {
  if (!cluster.data && !cluster.error) return null;
  const { tone, text } = summary(cluster);
  return html`
    <div class="panel prose verdict">
      <h2 role="status"><${State} tone=${tone}>${text}<//></h2>
      ${
        text === 'unknown'
          ? html`<p>The server gives no verdict. Run <code>openefs cluster status</code>.</p>`
          : html`<${Details} status=${cluster.data} />`
      }
    </div>
  `;
}
