// The cluster itself: what is in each zone, and how far repair is.
import { Activity } from './activity.js';
import { count, milliseconds, several } from './format.js';
import { repairs, summary, troubles } from './health.js';
import { Problem, State } from './parts.js';
import { html } from './vendor/preact.js';

function metadataState(node) {
  if (!node.answers) return ['bad', 'no answer'];
  if (node.failure) return ['bad', node.failure];
  if (!node.formed) return ['busy', 'waits to be added'];
  return node.full ? ['bad', 'disk full'] : ['good', 'in service'];
}

function dataState(node) {
  if (node.status !== 'up') return ['bad', node.status];
  if (node.full) return ['bad', 'disk full'];
  return node.draining ? ['busy', 'drains'] : ['good', 'up'];
}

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

function Zone({ zone, status, activity }) {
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
  const data = (status.data_nodes ?? [])
    .filter(here)
    .map(
      (node) =>
        html`<${Node} name="node ${node.id}" state=${dataState(node)} title=${node.address}>
          ${several(node.places, 'place')}${' '}
          ${node.classes.length < 3 && `of ${node.classes.join('+')}`}
        <//>`,
    );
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
  return html`
    <section class="panel zone-card" aria-label="Zone ${zone}">
      <h2>${zone}</h2>
      <${Nodes}
        title="Front-ends"
        nodes=${serving}
        none=${activity.data ? 'None serves here.' : 'Not known yet.'}
      />
      <${Nodes} title="Metadata" nodes=${metadata} none="None." />
      <${Nodes}
        title="Data"
        nodes=${data}
        none=${status.data_nodes ? 'None.' : 'Not known while nobody leads.'}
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

function Repair({ status }) {
  const sentences = status.serving ? repairs(status) : ['Not known while nobody leads.'];
  if (sentences.length === 0) {
    const all = several(status.placement_groups.length, 'placement group');
    sentences.push(`Nothing waits for repair: all ${all} are whole.`);
  }
  return html`
    <section aria-labelledby="repair">
      <h2 id="repair">Repair</h2>
      <div class="panel prose">${sentences.map((sentence) => html`<p>${sentence}</p>`)}</div>
    </section>
  `;
}

function Troubles({ sentences }) {
  if (sentences.length === 0) return null;
  return html`<ul class="problem" role="alert">
    ${sentences.map((sentence) => html`<li>${sentence}</li>`)}
  </ul>`;
}

export function Cluster({ caller, cluster, activity }) {
  const status = cluster.data;
  const how = status && summary(status);
  return html`
    <header class="title">
      <h1 tabindex="-1">Cluster</h1>
      ${how && html`<${State} tone=${how.tone}>${how.text}<//>`}
    </header>
    <${Problem} error=${cluster.error} />
    <${Troubles} sentences=${status ? troubles(status) : []} />
    <${Activity} activity=${activity} />
    ${
      status &&
      html`
        <div class="zones">
          ${zonesOf(status, caller).map(
            (zone) =>
              html`<${Zone} key=${zone} zone=${zone} status=${status} activity=${activity} />`,
          )}
        </div>
        <${Repair} status=${status} />
      `
    }
  `;
}
