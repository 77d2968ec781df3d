// The cluster itself: what is in each zone, and how far repair is.
import { Activity } from './activity.js';
import { Disks, Fill, pathOf, stateOf } from './disks.js';
import { bytes, count, milliseconds, several } from './format.js';
import { Verdict } from './health.js';
import { Problem, Section, State, Table } from './parts.js';
import { html } from './vendor/preact.js';

function metadataState(node) {
  if (!node.answers) return ['bad', 'no answer'];
  if (node.failure) return ['bad', node.failure];
  if (!node.formed) return ['busy', 'waits to be added'];
  return node.full ? ['bad', 'disk full'] : ['good', 'in service'];
}

const NFS_TONES = { serving: 'good', slow: 'busy', unknown: 'busy' };

function Node({ name, state: [tone, word], title, children }) {
  return html`
    <li title=${title}>
      <span class="name">${name}</span>
      <span class="facts">${children}</span>
      <${State} tone=${tone}>${word}<//>
    </li>
  `;
}

function Nodes({ title, nodes, none }) {
  return html`
    <h3>${title}</h3>
    ${
      nodes.length > 0
        ? html`<ul>
            ${nodes}
          </ul>`
        : html`<p class="note">${none}</p>`
    }
  `;
}

function loadOf(rates) {
  if (!rates) return '';
  const latency = rates.latencyMs === null ? '' : `, ${milliseconds(rates.latencyMs)}`;
  return `${count(rates.requests)}/s${latency}`;
}

function Zone({ zone, status, activity, isOutdated }) {
  const here = (node) => node.az === zone;
  const leads = (id) => status.groups.filter((group) => group.leader === id).length;
  const metadata = status.metadata_nodes
    .filter(here)
    .map(
      (node) =>
        html`<${Node} name="node ${node.id}" state=${metadataState(node)} title=${node.address}>
          ${leads(node.id) > 0 && `leads ${several(leads(node.id), 'group')}`}
        <//>`,
    );
  const data = (status.data_nodes ?? []).filter(here).flatMap((node) => {
    const disk = status.disks?.find(({ role, id }) => role === 'datanode' && id === node.id);
    if (!disk) return [];
    const name = `${disk.host}:${pathOf(disk)}`;
    return html`<${Node} name=${name} state=${stateOf(disk)} title="node ${node.id}, ${node.address}">
      <${Fill} disk=${disk} /> ${node.classes.length < 3 && node.classes.join('+')}
    <//>`;
  });
  const frontEnds =
    activity.data?.frontEnds.filter((one) => one.AvailabilityZoneName === zone) ?? [];
  const serving = frontEnds.map(
    (one) =>
      html`<${Node}
        name=${one.Host || 'front-end'}
        state=${['good', several(one.Connections, 'connection')]}
      >
        ${loadOf(activity.data.each.get(one.FrontEndId))}
      <//>`,
  );
  const probe = !isOutdated && status.zones?.find(here);
  return html`
    <section class="panel zone-card" aria-label="Zone ${zone}">
      <h2>${zone}</h2>
      ${
        probe &&
        html`<p>
          NFS: <${State} tone=${NFS_TONES[probe.nfs] ?? 'bad'}>${probe.nfs}<//>
          <span class="note"> (${probe.detail})</span>
        </p>`
      }
      <${Nodes}
        title="Front-ends"
        nodes=${serving}
        none=${activity.data ? 'None is running.' : 'Not known yet.'}
      />
      <${Nodes} title="Metadata" nodes=${metadata} none="None." />
      <${Nodes}
        title="Data"
        nodes=${data}
        none=${status.data_nodes ? 'None.' : 'Unknown without a quorum.'}
      />
    </section>
  `;
}

function zonesOf(status, caller) {
  const nodes = [...status.metadata_nodes, ...(status.data_nodes ?? [])];
  const names = [
    ...caller.AvailabilityZones.map((zone) => zone.Name),
    ...nodes.map((one) => one.az),
  ];
  return [...new Set(names)].filter(Boolean).sort();
}

function hostState(host) {
  if (host.in_maintenance) return ['busy', `${host.state}, in maintenance`];
  return [host.state === 'up' ? 'good' : 'bad', host.state];
}

function HostState({ host }) {
  const [tone, word] = hostState(host);
  return html`<${State} tone=${tone}>${word}<//>`;
}

const sizeOf = ({ capacity }, name) => (capacity.total_bytes > 0 ? bytes(capacity[name]) : '–');

const HOST_COLUMNS = [
  ['Host', (host) => host.name],
  ['Zone', (host) => host.zones.join(', ')],
  ['Metadata node ids', (host) => host.metadata_ids.join(', ') || '–'],
  ['Data node ids', (host) => host.data_ids.join(', ') || '–'],
  ['Used', (host) => sizeOf(host, 'used_bytes')],
  ['Free', (host) => sizeOf(host, 'free_bytes')],
  ['State', (host) => html`<${HostState} host=${host} />`],
];

function Hosts({ hosts }) {
  return html`
    <${Section} title="Hosts">
      <${Table} columns=${HOST_COLUMNS} rows=${hosts} keyOf=${(host) => host.name} empty="None." />
    <//>
  `;
}

export function Cluster({ caller, cluster, activity }) {
  const status = cluster.data;
  return html`
    <header class="title">
      <h1 tabindex="-1">Cluster</h1>
    </header>
    <${Verdict} cluster=${cluster} />
    ${cluster.error ? html`<${Problem} error=${cluster.error} />` : html`<${Activity} activity=${activity} />`}
    ${status && cluster.error && html`<p class="note outdated">The last known state:</p>`}
    ${
      status &&
      html`
        <div class="zones">
          ${zonesOf(status, caller).map(
            (zone) =>
              html`<${Zone} key=${zone} ...${{ zone, status, activity }} isOutdated=${cluster.error} />`,
          )}
        </div>
        ${status.hosts && html`<${Disks} status=${status} /><${Hosts} hosts=${status.hosts} />`}
      `
    }
  `;
}
