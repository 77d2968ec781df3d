// Who uses the space of a file system, or of a directory in it.
import { bytes, count, owner } from './format.js';
import { Field, Problem, Section, State, Table } from './parts.js';
import { html, useEffect, useState } from './vendor/preact.js';

function addUp(sums, items) {
  const byId = new Map(sums.map((sum) => [sum.Uid ?? sum.Gid, sum]));
  for (const item of items) {
    const { Bytes: size = 0, Files: files = 0 } = byId.get(item.Uid ?? item.Gid) ?? {};
    byId.set(item.Uid ?? item.Gid, { ...item, Bytes: size + item.Bytes, Files: files + item.Files });
  }
  return [...byId.values()].sort((one, other) => other.Bytes - one.Bytes);
}

// The count reads every directory, so it runs once for each `request`, and stops when the page is left.
function useCount(api, id, request) {
  const [state, setState] = useState({});
  useEffect(() => {
    let wanted = true;
    const run = async () => {
      let sums = { users: [], groups: [], busy: true };
      setState(sums);
      for (let members = request; wanted && sums.busy; ) {
        const step = await api.ownerUsage(id, members);
        members = { Position: step.Position };
        sums = {
          users: addUp(sums.users, step.Users),
          groups: addUp(sums.groups, step.Groups),
          all: step.FilesInFileSystem ?? sums.all,
          busy: Boolean(step.Position),
        };
        if (wanted) setState(sums);
      }
    };
    run().catch((error) => wanted && setState({ error }));
    return () => (wanted = false);
  }, [api, id, request]);
  return state;
}

function Progress({ users, all }) {
  const counted = users.reduce((sum, user) => sum + user.Files, 0);
  const text = `Counting: ${count(counted)} files${all ? ` of at most ${count(Math.max(all, counted))}` : ''}`;
  return html`<p role="status"><${State} tone="busy">${text}<//></p>`;
}

const AMOUNTS = [['Size', (row) => bytes(row.Bytes)], ['Files', (row) => count(row.Files)]];

// A phone shows no headings, so each row says what it is.
const tableOf = (kind, rows) => html`
  <${Table}
    columns=${[['Owner', (row) => `${kind} ${owner(row)}`], ...AMOUNTS]}
    rows=${rows}
    keyOf=${(row) => row.Uid ?? row.Gid}
  />
`;

export function Owners({ api, id }) {
  const [path, setPath] = useState('/');
  const [request, setRequest] = useState({ Directory: '/' });
  const { users = [], groups, all, busy, error } = useCount(api, id, request);
  const onSubmit = (event) => {
    event.preventDefault();
    setRequest({ Directory: path || '/' });
  };
  const lacksNames = !busy && users.length > 1 && !users.some((user) => user.OwnerName);
  return html`
    <${Section} title="Space by owner">
      <form role="search" class="filters" onSubmit=${onSubmit}>
        <${Field} label="Directory" id="directory" value=${path} change=${setPath} />
        <button type="submit">Count</button>
      </form>
      <${Problem} error=${error} />
      ${busy && html`<${Progress} users=${users} all=${all} />`}
      ${users.length > 0 && [tableOf('user', users), tableOf('group', groups)]}
      ${lacksNames && html`<p class="note"><code>openefs user-groups set</code> uploads the names.</p>`}
    <//>
  `;
}
