// Who holds the locks, delegations and opens of a file system, and the eviction of a client.
import { useLive } from './live.js';
import { ConfirmButton, Field, Problem, Section, State, Table } from './parts.js';
import { html, useState } from './vendor/preact.js';

const LOCKS_MS = 30_000; // finding paths may scan large directories
const CLIENTS_MS = 10_000;
const TONES = { active: 'good', extended: 'busy', expired: 'bad', ended: 'quiet' };

const pathOf = (lock) => lock.Path ?? `${lock.Deleted ? 'deleted, ' : ''}inode ${lock.Inode}`;

function modeOf({ Type: type, Mode: mode, Start: start, End: end, Deny: deny, Recalled: recalled }) {
  if (type === 'KEPT') return 'kept for its client to reopen';
  const notes = [
    `${type} for ${mode}`,
    start && `bytes ${start} to ${end ?? 'the end'}`,
    deny && `denies ${deny}`,
    recalled && 'recalled',
  ];
  return notes.filter(Boolean).join(', ').replaceAll('_', ' and ').toLowerCase();
}

const leaseOf = ({ LeaseState: state }) => html`<${State} tone=${TONES[state]}>${state}<//>`;

const LOCK_COLUMNS = [
  ['File', pathOf],
  ['Holds', modeOf],
  ['Client', ({ Client: client }) => client.ClientName ?? client.ClientId],
  ['Address', ({ Client: client }) => client.ClientAddress],
  ['Lease', ({ Client: client }) => leaseOf(client)],
];

const CLIENT_COLUMNS = [
  ['Client', (client) => client.ClientName],
  ['Id', (client) => client.ClientId],
  ['Address', (client) => client.ClientAddress],
  ['NFS', (client) => client.NfsVersion],
  ['Lease', leaseOf],
  ['Renewed', (client) => `${client.SecondsSinceRenewal} s ago`],
];

const keyOfLock = (lock) => [lock.Type, lock.Inode, lock.Client.ClientId, lock.Owner, lock.Start].join();

function Evict({ client, evict }) {
  if (client.LeaseState === 'ended') return null;
  return html`
    <${ConfirmButton} label="Evict" about=${client.ClientName} submit=${() => evict(client)}>
      <p>
        The client at ${client.ClientAddress} loses all its locks${' '}
        ${client.UsesOtherFileSystems ? 'here and on other file systems' : 'on this file system'}.
        Its programs get I/O errors on those files, and may lose writes that they have not synced.
      </p>
    <//>
  `;
}

function pageButtons(query, setQuery, data) {
  const button = (label, token) => {
    const turn = () => setQuery({ ...query, NextToken: token });
    return html`<button type="button" onClick=${turn}>${label}</button>`;
  };
  return [query.NextToken && button('First page'), data?.NextToken && button('Next page', data.NextToken)];
}

const withoutEmpty = (query) => Object.fromEntries(Object.entries(query).filter(([, value]) => value));

export function Locks({ api, id }) {
  const [typed, setTyped] = useState('');
  const [query, setQuery] = useState({});
  const [clientQuery, setClientQuery] = useState({});
  const locks = useLive(
    () => api.locks(id, withoutEmpty(query)),
    () => LOCKS_MS,
    [api, id, query],
  );
  const clients = useLive(
    () => api.nfsClients(id, withoutEmpty(clientQuery)),
    () => CLIENTS_MS,
    [api, id, clientQuery],
  );
  const evict = async ({ ClientId: client }) => {
    await api.evictClient(id, client);
    setQuery({ FilePath: query.FilePath });
    clients.reload();
  };
  const search = (event) => {
    event.preventDefault();
    setQuery({ FilePath: typed, ClientId: query.ClientId });
  };
  const showClient = (client) => {
    setTyped('');
    setQuery({ ClientId: client });
  };
  const allClients = html`<button type="button" onClick=${() => showClient()}>All clients</button>`;
  return html`
    <${Section}
      title="Locks and open files"
      actions=${[query.ClientId && allClients, ...pageButtons(query, setQuery, locks.data)]}
    >
      <form role="search" onSubmit=${search}>
        <${Field}
          label="File"
          hint="Its path from the root of the file system. Press Enter to search."
          id="locked-file"
          value=${typed}
          change=${setTyped}
        />
      </form>
      <${Problem} error=${locks.error} />
      <${Table}
        columns=${LOCK_COLUMNS}
        rows=${locks.data?.Locks}
        keyOf=${keyOfLock}
        actions=${(lock) => html`<${Evict} client=${lock.Client} evict=${evict} />`}
        empty=${locks.data?.NextToken ? 'None so far. More remain to be searched.' : 'Nothing is held.'}
      />
    <//>
    <${Section} title="Leases" actions=${pageButtons(clientQuery, setClientQuery, clients.data)}>
      <${Problem} error=${clients.error} />
      <${Table}
        columns=${CLIENT_COLUMNS}
        rows=${clients.data?.Clients}
        keyOf=${(client) => client.ClientId}
        actions=${(client) => html`
          <button type="button" class="small" onClick=${() => showClient(client.ClientId)}>
            Show locks
          </button>
          <${Evict} client=${client} evict=${evict} />
        `}
        empty="No client has a lease."
      />
    <//>
  `;
}
