// Whether clients need a privileged source port, so that an ordinary user cannot claim another's uid.
import { EditDialog, Select } from './parts.js';
import { html } from './vendor/preact.js';

export const PRIVILEGED = 'privileged';

const OPTIONS = [
  [PRIVILEGED, 'Privileged ports only'],
  ['any', 'Any port'],
];
const HINTS = {
  [PRIVILEGED]: 'Only root on a client can mount it, or a client that signs with an access key.',
  any: 'For clients behind NAT or without root. Any user of an admitted host can act as any other.',
};

export function SourcePortsField({ value, change }) {
  const look = { label: 'Source ports', id: 'source-ports', options: OPTIONS, hint: HINTS[value] };
  return html`<${Select} ...${look} value=${value} change=${change} />`;
}

export function SourcePortsDialog({ api, id, reload, close }) {
  const read = async () => ({ ports: (await api.access(id)).SourcePorts });
  const save = ({ ports }) => api.putSourcePorts(id, ports).then(reload);
  const fields = ({ ports }, field, inForce) => html`
    <${SourcePortsField} ...${field('ports')} />
    ${
      ports === PRIVILEGED &&
      inForce.ports !== PRIVILEGED &&
      html`<p><strong>Clients that have mounted it with noresvport, or through NAT, may be cut off.</strong></p>`
    }
  `;
  return html`<${EditDialog} title="Change the source ports" ...${{ read, fields, save, close }} />`;
}
