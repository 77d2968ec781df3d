// The server's sentences on who can mount a file system.
import { useLive } from './live.js';
import { html } from './vendor/preact.js';

const EVERY_MS = 10_000;

/** They are read again at once when `version` changes. */
export function WhoCanMount({ api, id, version }) {
  const { data, error } = useLive(
    () => api.access(id),
    () => EVERY_MS,
    [api, id, version],
  );
  return data && !error && html`<p>${data.Summary} ${data.SourcePortsSummary}</p>`;
}
