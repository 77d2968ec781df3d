// What a file system's clients may do: the common restrictions, and the policy that holds them.
import { useLive } from './live.js';
import { Checkbox, ConfirmButton, DialogButton, EditDialog, FormDialog, Problem, Section } from './parts.js';
import { SourcePortsDialog } from './source_ports.js';
import { html } from './vendor/preact.js';

const REFRESH_MS = 10_000;

// By the member of DescribeAccess and PutAccess.
const PRESETS = {
  RootSquash: 'Prevent root access',
  ReadOnly: 'Enforce read-only access',
  NoAnonymous: 'Prevent anonymous access',
  TlsOnly: 'Require encryption in transit',
};

const FILE_SYSTEM_ARN = /arn:aws:elasticfilesystem:[\w-]+:\d+:file-system\/fs-\w+/g;

const indented = (text) => JSON.stringify(JSON.parse(text.trim()), null, 2);

async function loadPolicies(api, id) {
  const [access, own] = await Promise.all([api.access(id), api.policy(id)]);
  return { access, own: own && indented(own.Policy), inherited: (access.InheritedPolicies ?? []).map(indented) };
}

function PresetsDialog({ api, id, reload, close }) {
  const read = async () => {
    const access = await api.access(id);
    return Object.fromEntries(Object.keys(PRESETS).map((name) => [name, access[name]]));
  };
  const save = (_, changes) => api.putAccess(id, changes).then(reload);
  const fields = (_, field) => html`
    <div>
      ${Object.entries(PRESETS).map(([name, label]) => html`<${Checkbox} label=${label} ...${field(name)} />`)}
    </div>
    <p class="hint">They also bind clients with an access key. The policy's other statements stay.</p>
  `;
  return html`<${EditDialog} title="Change the restrictions" ...${{ read, fields, save, close }} />`;
}

// Saving a text ends the policies that a copy inherits. So the text begins as the only one of them,
// and those that it cannot show are lifted only on request.
function PolicyDialog({ api, id, arn, reload, close }) {
  const read = async () => {
    const { own, inherited } = await loadPolicies(api, id);
    const [text = '', ...others] = own ? [own, ...inherited] : inherited;
    return { text: own ?? text.replace(FILE_SYSTEM_ARN, arn), others, lifts: false };
  };
  const save = async ({ text, others, lifts }) => {
    if (others.length > 0 && !lifts) {
      throw new Error('Saving lifts the inherited policies. Add their statements to the text, and tick the box.');
    }
    await api.putPolicy(id, text).then(reload);
  };
  const fields = ({ text, others }, field) => html`
    <textarea
      id="text"
      aria-label="Policy"
      rows="16"
      spellcheck=${false}
      placeholder="No policy"
      value=${text}
      onInput=${(event) => field('text').change(event.target.value)}
    />
    ${others.map((other) => html`<pre class="panel prose">${other}</pre>`)}
    ${others.length > 0 && html`<${Checkbox} label="Lift these inherited policies" ...${field('lifts')} />`}
  `;
  return html`<${EditDialog} title="Edit the policy" ...${{ read, fields, save, close }} />`;
}

function Acls({ api, id, fileSystem: { Acls: isOn }, reload }) {
  const action = isOn ? 'Turn off' : 'Turn on';
  const submit = () => api.putAcls(id, !isOn).then(reload);
  const actions = html`
    <${DialogButton} label="${action} ACLs" dialog=${FormDialog} title="${action} ACLs?" ...${{ action, submit }}>
      <p>${isOn ? 'ACLs that files have still apply, but clients cannot see them.' : 'Clients must mount it again.'}</p>
    <//>
  `;
  return html`
    <${Section} title="Access control lists" actions=${actions}>
      <p>Clients ${isOn ? 'can' : 'cannot'} read and set the ACLs of files.</p>
    <//>
  `;
}

function Restrictions({ access, ...common }) {
  const actions = html`
    <${DialogButton} label="Change source ports" dialog=${SourcePortsDialog} ...${common} />
    <${DialogButton} label="Change restrictions" dialog=${PresetsDialog} ...${common} />
  `;
  const line = ([name, label]) => html`<li>${label}: <strong>${access[name] ? 'on' : 'off'}</strong></li>`;
  return html`
    <${Section} title="Restrictions" actions=${actions}>
      <p>${access.Summary} ${access.SourcePortsSummary}</p>
      <ul class="panel prose">
        ${Object.entries(PRESETS).map(line)}
      </ul>
    <//>
  `;
}

export function Policy({ api, id, fileSystem, reload: reloadPage }) {
  const { data, error, reload: reloadTab } = useLive(() => loadPolicies(api, id), () => REFRESH_MS, [api, id]);
  if (!data) return html`<${Problem} error=${error} />`;
  const { access, own, inherited } = data;
  const reload = () => Promise.all([reloadTab(), reloadPage()]);
  const common = { api, id, reload };
  const remove = () => api.deletePolicy(id).then(reload);
  const actions = html`
    <${DialogButton} label="Edit policy" dialog=${PolicyDialog} arn=${fileSystem.FileSystemArn} ...${common} />
    ${
      own &&
      html`<${ConfirmButton} label="Delete" about="the policy" submit=${remove}>
        <p>
          This lifts all restrictions${inherited.length > 0 && ', also the inherited ones'}. Every client that the${' '}
          security groups admit will have full access, also as root.
        </p>
      <//>`
    }
  `;
  const text = (policy) => html`<pre class="panel prose">${policy}</pre>`;
  const source = fileSystem.InheritedAccess?.SourceFileSystemId ?? 'its source';
  return html`
    <${Problem} error=${error} />
    <${Restrictions} access=${access} ...${common} />
    <${Acls} fileSystem=${fileSystem} ...${common} />
    <${Section} title="Policy" actions=${actions}>
      ${own && text(own)}
      ${inherited.length > 0 && html`<p class="note">Inherited from ${source}:</p>${inherited.map(text)}`}
      ${
        !own &&
        inherited.length === 0 &&
        html`<p class="note">No policy. Every client that the security groups admit has full access.</p>`
      }
    <//>
  `;
}
