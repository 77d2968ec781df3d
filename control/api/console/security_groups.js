// The security groups of a file system's mount targets, and the account's groups with their rules.
import { useLive } from './live.js';
import { addressesOf } from './mount_commands.js';
import {
  Checkbox,
  ConfirmButton,
  DialogButton,
  EditDialog,
  Field,
  FormDialog,
  Problem,
  Section,
  Table,
} from './parts.js';
import { html, useState } from './vendor/preact.js';
import { WhoCanMount } from './who_can_mount.js';

const REFRESH_MS = 10_000;
const NFS_PORT = 2049;
const WIDEST_RULES =
  "0.0.0.0/0 and ::/0 stand for the cluster's client networks. For a file system of an earlier release they " +
  'stand for every address, until an operator closes it.';

async function loadGroups(api, targetIds) {
  const [groups, rules, ...attached] = await Promise.all([
    api.groups(),
    api.rules(),
    ...targetIds.map(async (id) => [id, await api.groupsOfTarget(id)]),
  ]);
  const inbound = rules.filter((rule) => rule.isEgress === 'false');
  return { groups, inbound, attached: Object.fromEntries(attached) };
}

const nameOfGroup = (groups, id) => groups.find((group) => group.groupId === id)?.groupName ?? id;

const inheritedText = (clients) => `Inherited from its source: ${clients.join(', ') || 'nobody'}`;

/** `value` has the ids of the chosen groups, sorted. */
export function GroupChoice({ groups, value: chosen, change }) {
  const option = (id) => html`
    <${Checkbox}
      key=${id}
      label=${nameOfGroup(groups, id)}
      value=${chosen.includes(id)}
      change=${(on) => change(on ? [...chosen, id].sort() : chosen.filter((other) => other !== id))}
    />
  `;
  return html`
    <div>${[...new Set([...groups.map((group) => group.groupId), ...chosen])].map(option)}</div>
    <p class="hint">A client is admitted if any of these groups has a rule for it.</p>
  `;
}

// The API names `default` for a mount target that admits only inherited clients, but it is not in force.
function AttachDialog({ api, target, groups, reload, close }) {
  const read = async () => {
    const { SecurityGroups: ids, InheritedClients: inherited } = await api.groupsOfTarget(target.MountTargetId);
    return { chosen: inherited ? [] : ids.toSorted(), inherited };
  };
  const save = async ({ chosen }) => {
    if (chosen.length === 0) throw new Error('Choose at least one group.');
    await api.setGroupsOfTarget(target.MountTargetId, chosen).then(reload);
  };
  const fields = ({ inherited }, field) => html`
    ${inherited && html`<p>${inheritedText(inherited)}. Groups that you choose replace that.</p>`}
    <${GroupChoice} groups=${groups} ...${field('chosen')} />
  `;
  const title = `Security groups of ${addressesOf(target)[0]}`;
  return html`<${EditDialog} ...${{ title, read, fields, save, close }} />`;
}

function GroupDialog({ api, reload, close }) {
  const [name, setName] = useState('');
  const submit = () => api.createGroup(name).then(reload);
  return html`
    <${FormDialog} title="Create a security group" action="Create" ...${{ submit, close }}>
      <${Field} label="Name" id="name" value=${name} change=${setName} required />
    <//>
  `;
}

function sourceField(source) {
  if (source.startsWith('sg-')) return 'Groups.1.GroupId';
  return source.includes(':') ? 'Ipv6Ranges.1.CidrIpv6' : 'IpRanges.1.CidrIp';
}

function RuleDialog({ api, group, reload, close }) {
  const [source, setSource] = useState('');
  const rule = {
    GroupId: group.groupId,
    'IpPermissions.1.IpProtocol': 'tcp',
    'IpPermissions.1.FromPort': NFS_PORT,
    'IpPermissions.1.ToPort': NFS_PORT,
    [`IpPermissions.1.${sourceField(source.trim())}`]: source.trim(),
  };
  const submit = () => api.addRule(rule).then(reload);
  const hint = 'A CIDR block such as 10.0.0.0/16 or fd00:1::/64, or the id of a security group.';
  return html`
    <${FormDialog} title="Allow NFS in ${group.groupName}" action="Add" ...${{ submit, close }}>
      <${Field} label="Source" id="source" value=${source} change=${setSource} hint=${hint} required />
    <//>
  `;
}

function MembersDialog({ api, group, reload, close }) {
  const read = async () => ({ members: (await api.groupMembers(group.groupId)).join(', ') });
  const save = ({ members }) =>
    api.setGroupMembers(group.groupId, members.match(/[^\s,]+/g) ?? []).then(reload);
  const hint = 'Addresses and CIDR blocks. A rule with this group as its source admits them.';
  const fields = (_, field) => html`<${Field} label="Clients" ...${field('members')} hint=${hint} />`;
  return html`<${EditDialog} title="Members of ${group.groupName}" ...${{ read, fields, save, close }} />`;
}

const sourceOf = (rule) => rule.cidrIpv4 ?? rule.cidrIpv6 ?? rule.referencedGroupInfo?.groupId;

function portsOf({ ipProtocol, fromPort, toPort }) {
  if (ipProtocol === '-1') return 'all traffic';
  return `${ipProtocol} ${fromPort === toPort ? fromPort : `${fromPort}–${toPort}`}`;
}

function Rules({ api, group, inbound, reload }) {
  const revoke = (rule) => api.removeRule(rule.groupId, rule.securityGroupRuleId).then(reload);
  const line = (rule) => html`
    <div class="facts" key=${rule.securityGroupRuleId}>
      ${portsOf(rule)} from ${sourceOf(rule)}
      <${ConfirmButton}
        label="Remove"
        about="the rule for ${sourceOf(rule)}"
        submit=${() => revoke(rule)}
      >
        <p>This affects every mount target that has the group ${group.groupName}.</p>
      <//>
    </div>
  `;
  const rules = inbound.filter((rule) => rule.groupId === group.groupId);
  return rules.length > 0 ? rules.map(line) : html`<span class="note">nobody</span>`;
}

function GroupTable(common) {
  const { api, groups, reload } = common;
  const columns = [
    ['Group', (group) => html`${group.groupName}<span class="id">${group.groupId}</span>`],
    ['Admits', (group) => html`<${Rules} ...${common} group=${group} />`],
  ];
  const actions = (group) => {
    const { groupId: id, groupName: name } = group;
    const own = { api, group, reload };
    const remove = () => api.deleteGroup(id).then(reload);
    return html`
      <${DialogButton} label="Add rule" about="to ${name}" dialog=${RuleDialog} ...${own} />
      <${DialogButton} label="Members" about="of ${name}" dialog=${MembersDialog} ...${own} />
      <${ConfirmButton} label="Delete" about="the group ${name}" submit=${remove} />
    `;
  };
  const create = html`<${DialogButton} label="Create group" dialog=${GroupDialog} ...${common} />`;
  return html`
    <${Section} title="Security groups of the account" actions=${create}>
      <${Table} rows=${groups} keyOf=${(group) => group.groupId} ...${{ columns, actions }} />
      <p class="note">${WIDEST_RULES}</p>
    <//>
  `;
}

export function SecurityGroups({ api, id, targets }) {
  const ids = targets.map((target) => target.MountTargetId);
  const load = () => loadGroups(api, ids);
  const { data, error, reload } = useLive(load, () => REFRESH_MS, [api, ids.join()]);
  if (!data) return html`<${Problem} error=${error} />`;
  const common = { api, reload, ...data };
  const groupsOf = (target) => {
    const { SecurityGroups: groups = [], InheritedClients: inherited } = data.attached[target.MountTargetId] ?? {};
    return inherited ? inheritedText(inherited) : groups.map((group) => nameOfGroup(data.groups, group)).join(', ');
  };
  const columns = [
    ['Address', (target) => addressesOf(target).join(', ')],
    ['Zone', (target) => target.AvailabilityZoneName],
    ['Leads to', (target) => target.AccessPointId ?? 'the file system'],
    ['Security groups', groupsOf],
  ];
  const actions = (target) => html`
    <${DialogButton}
      label="Change"
      about="the groups of ${addressesOf(target)[0]}"
      ...${{ ...common, target, dialog: AttachDialog }}
    />
  `;
  return html`
    <${Problem} error=${error} />
    <${Section} title="Mount targets">
      <${WhoCanMount} api=${api} id=${id} version=${JSON.stringify([data.attached, data.inbound])} />
      <${Table}
        rows=${targets}
        keyOf=${(target) => target.MountTargetId}
        empty="No mount targets."
        ...${{ columns, actions }}
      />
    <//>
    <${GroupTable} ...${common} />
  `;
}
