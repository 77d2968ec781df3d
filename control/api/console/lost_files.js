// The files that a partial backup, restore or sync could not copy.
import { count, several } from './format.js';
import { html } from './vendor/preact.js';

export function LostFiles({ of: { LostFileCount: total, LostFiles: paths = [] } = {} }) {
  if (!total) return null;
  return html`<details>
    <summary>${several(total, 'incomplete file')}</summary>
    <ul>
      ${paths.map((path) => html`<li><code>${path}</code></li>`)}
      ${total > paths.length && html`<li class="note">and ${count(total - paths.length)} more</li>`}
    </ul>
  </details>`;
}
