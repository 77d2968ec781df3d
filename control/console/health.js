// What the state of the cluster means, in sentences. Pure; `status` is that of `openefs cluster
// status --json`.
import { bytes, count, duration, several } from './format.js';

function sentence(what, nodes) {
  const names = nodes.map((node) => (node.az ? `${node.id} (${node.az})` : node.id));
  return nodes.length > 0 ? [`${what}: ${names.join(', ')}.`] : [];
}

/** What people have to do something about, one sentence each. */
export function troubles(status) {
  const metadata = status.metadata_nodes;
  const data = status.data_nodes ?? [];
  const clockOff = metadata.filter((node) => Math.abs(node.clock_off_ms ?? 0) >= 5000);
  const sentences = [
    ...sentence(
      'Metadata nodes that do not answer',
      metadata.filter((node) => !node.answers),
    ),
    ...sentence(
      'Metadata nodes that are out of service',
      metadata.filter((node) => node.failure),
    ),
    ...sentence('Metadata nodes with a wrong clock', clockOff),
    ...sentence(
      'Metadata nodes with a full disk',
      metadata.filter((node) => node.full),
    ),
    ...sentence(
      'Data nodes that are down',
      data.filter((node) => node.status === 'down'),
    ),
    ...sentence(
      'Data nodes with a full disk',
      data.filter((node) => node.full),
    ),
    ...(status.sick_disks ?? []).map((disk) => `Sick disk of ${disk.role} ${disk.id}: ${disk.why}.`),
    ...(status.broken_links ?? []).map((link) => `Broken link from ${link.from} to ${link.to}.`),
  ];
  if (!status.serving)
    sentences.unshift('Too few metadata nodes answer: clients wait until a majority is back.');
  if (status.data_nodes_needed > 0) {
    sentences.push(
      `${several(status.data_nodes_needed, 'more data node')} needed to take what was lost.`,
    );
  }
  return sentences;
}

// Groups that have a data node less.
const degraded = (groups) => groups.filter((group) => group.up < group.nodes.length).length;

function rebuilding(status) {
  const waiting = status.repairs_waiting - status.repairs_blocked;
  if (waiting === 0) return [];
  const blobs = `${status.repairs_more ? 'more than ' : ''}${several(waiting, 'blob')}`;
  const left = status.repair_seconds_left;
  const speed = `${bytes(status.repair_bytes_per_second)}/s`;
  const rate = left > 0 ? ` at ${speed}, done in about ${duration(left)}` : '';
  const much = bytes(status.repairs_waiting_bytes);
  return [`Fragments of ${blobs} (${much}) are being rebuilt${rate}.`];
}

/** What the cluster mends by itself, one sentence each. */
export function repairs(status) {
  if (!status.serving) return [];
  const sentences = rebuilding(status);
  const lacking = degraded(status.placement_groups);
  if (lacking > 0) {
    const all = several(status.placement_groups.length, 'placement group');
    sentences.unshift(`${count(lacking)} of ${all} lack a data node.`);
  }
  if (status.repairs_blocked > 0) {
    sentences.push(
      `${several(status.repairs_blocked, 'blob')} can only be mended when data nodes return.`,
    );
  }
  const moving = status.places_moving + status.places_waiting;
  if (moving > 0) sentences.push(`${several(moving, 'place')} still to move to other data nodes.`);
  if (
    status.groups.some((group) => group.learners?.length > 0 || group.need_snapshot?.length > 0)
  ) {
    sentences.push('A metadata node is being brought up to date.');
  }
  return sentences;
}

/**
 * { tone, text } for the page's head. `whole` is no good for it: under load it changes by the
 * second, as followers always lack the last few entries.
 */
export function summary(status) {
  if (!status.serving) return { tone: 'bad', text: 'not serving' };
  if (troubles(status).length > 0) return { tone: 'bad', text: 'needs attention' };
  if (repairs(status).length > 0) return { tone: 'busy', text: 'repairing' };
  return { tone: 'good', text: 'healthy' };
}
