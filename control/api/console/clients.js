// Who has mounted a file system.
import { several } from './format.js';
import { Problem, useFirstRows } from './parts.js';
import { html } from './vendor/preact.js';

// "arn:aws:iam::000000000000:user/ann"
const userOf = (arn) => arn.slice(arn.lastIndexOf('/') + 1);

function Row({ client }) {
  return html`
    <tr>
      <th scope="row" class="mono">${client.IpAddress}</th>
      <td data-label="Zone">${client.AvailabilityZoneName}</td>
      <td data-label="Access point" class="mono">${client.AccessPointId ?? '–'}</td>
      <td data-label="User">${client.Principal ? userOf(client.Principal) : 'anonymous'}</td>
      <td data-label="Encrypted">${client.Encrypted ? 'TLS' : 'no'}</td>
    </tr>
  `;
}

/** `clients` are null while nobody knows. */
export function Clients({ clients, more, error }) {
  const [shown, showAll] = useFirstRows(clients);
  const howMany =
    clients?.length > 0 && `${more ? 'more than ' : ''}${several(clients.length, 'client')}`;
  return html`
    <section aria-labelledby="clients">
      <header class="title">
        <h2 id="clients">Connected clients</h2>
        <span class="note">${howMany}</span>
      </header>
      <${Problem} error=${error} />
      ${clients === null && !error && html`<p class="note">Not known yet.</p>`}
      ${clients?.length === 0 && html`<p class="note">Nobody has mounted it now.</p>`}
      ${
        clients?.length > 0 &&
        html`<table>
          <thead>
            <tr>
              <th scope="col">Address</th>
              <th scope="col">Zone</th>
              <th scope="col">Access point</th>
              <th scope="col">User</th>
              <th scope="col">Encrypted</th>
            </tr>
          </thead>
          <tbody>
            ${shown.map((client) => html`<${Row} client=${client} />`)}
          </tbody>
        </table>`
      }
      ${showAll}
    </section>
  `;
}
