// The security groups of a file system's mount targets, and the account's groups with their rules.
import { useLive } from './live.js';
import { addressesOf } from './mount_commands.js';
import {
  Checkbox,
  ConfirmButton,
  DialogButton,
  Field,
  FormDialog,
  Problem,
  Section,
  Table,
} from './parts.js';
import { html, useState } from './vendor/preact.js';

const REFRESH_MS = 10_000;
const NFS_PORT = 2049;

async function loadGroups(api, targetIds) {
  const [groups, rules, ...attached] = await Promise.all([
    api.ec2List('DescribeSecurityGroups', 'securityGroupInfo'),
    api.ec2List('DescribeSecurityGroupRules', 'securityGroupRuleSet'),
    ...targetIds.map(async (id) => [id, await api.groupsOfTarget(id)]),
  ]);
  const inbound = rules.filter((rule) => rule.isEgress === 'false');
  return { groups, inbound, attached: Object.fromEntries(attached) };
}

function AttachDialog({ api, target, groups, attached, reload, close }) {
  const [chosen, setChosen] = useState(attached[target.MountTargetId]);
  const submit = () => api.setGroupsOfTarget(target.MountTargetId, chosen).then(reload);
  const option = ({ groupId, groupName }) => html`
    <${Checkbox}
      label=${groupName}
      checked=${chosen.includes(groupId)}
      change=${(on) => setChosen(on ? [...chosen, groupId] : chosen.filter((id) => id !== groupId))}
    />
  `;
  const title = `Security groups of ${addressesOf(target)[0]}`;
  return html`
    <${FormDialog} action="Save" ready=${chosen.length > 0} ...${{ title, submit, close }}>
      <div>${groups.map(option)}</div>
      <p class="hint">A client is admitted if any of these groups has a rule for it.</p>
    <//>
  `;
}

function GroupDialog({ api, reload, close }) {
  const [name, setName] = useState('');
  const submit = () =>
    api.ec2('CreateSecurityGroup', { GroupName: name, GroupDescription: name }).then(reload);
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
  const submit = () => api.ec2('AuthorizeSecurityGroupIngress', rule).then(reload);
  const hint = 'A CIDR block such as 10.0.0.0/16 or fd00:1::/64, or the id of a security group.';
  return html`
    <${FormDialog} title="Allow NFS in ${group.groupName}" action="Add" ...${{ submit, close }}>
      <${Field} label="Source" id="source" value=${source} change=${setSource} hint=${hint} />
    <//>
  `;
}

function MembersDialog({ api, group, reload, close }) {
  const load = () => api.groupMembers(group.groupId);
  const members = useLive(load, () => REFRESH_MS, [api]);
  const [typed, setTyped] = useState();
  const text = typed ?? members.data?.join(', ') ?? '';
  const submit = () => api.setGroupMembers(group.groupId, text.match(/[^\s,]+/g) ?? []).then(reload);
  const title = `Members of ${group.groupName}`;
  const hint = 'Addresses and CIDR blocks. A rule with this group as its source admits them.';
  return html`
    <${FormDialog} action="Save" ready=${Boolean(members.data)} ...${{ title, submit, close }}>
      <${Problem} error=${members.error} />
      <${Field} label="Clients" id="members" value=${text} change=${setTyped} hint=${hint} />
    <//>
  `;
}

const sourceOf = (rule) => rule.cidrIpv4 ?? rule.cidrIpv6 ?? rule.referencedGroupInfo?.groupId;

function portsOf({ ipProtocol, fromPort, toPort }) {
  if (ipProtocol === '-1') return 'all traffic';
  return `${ipProtocol} ${fromPort === toPort ? fromPort : `${fromPort}–${toPort}`}`;
}

function Rules({ api, group, inbound, reload }) {
  const revoke = ({ groupId, securityGroupRuleId: id }) =>
    api
      .ec2('RevokeSecurityGroupIngress', { GroupId: groupId, 'SecurityGroupRuleId.1': id })
      .then(reload);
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
    const remove = () => api.ec2('DeleteSecurityGroup', { GroupId: id }).then(reload);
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
    <//>
  `;
}

export function SecurityGroups({ api, targets }) {
  const ids = targets.map((target) => target.MountTargetId);
  const load = () => loadGroups(api, ids);
  const { data, error, reload } = useLive(load, () => REFRESH_MS, [api, ids.join()]);
  if (!data) return html`<${Problem} error=${error} />`;
  const common = { api, reload, ...data };
  const nameOf = (id) => data.groups.find((group) => group.groupId === id)?.groupName ?? id;
  const columns = [
    ['Address', (target) => addressesOf(target).join(', ')],
    ['Zone', (target) => target.AvailabilityZoneName],
    ['Security groups', (target) => data.attached[target.MountTargetId]?.map(nameOf).join(', ')],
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
