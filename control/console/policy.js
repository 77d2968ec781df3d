// A file system's policy, with presets for the common restrictions.
import { useLive } from './live.js';
import { Checkbox, ConfirmButton, DialogButton, FormDialog, Problem, Section } from './parts.js';
import { html, useState } from './vendor/preact.js';

const REFRESH_MS = 30_000;

const PRESETS = {
  noRoot: 'Prevent root access by default',
  readOnly: 'Enforce read-only access by default',
  noAnonymous: 'Prevent anonymous access',
  tlsOnly: 'Require encryption in transit',
};

const indented = (policy) => JSON.stringify(policy, null, 2);

function presetPolicy({ noRoot, readOnly, noAnonymous, tlsOnly }, arn) {
  const statement = (Effect, Action, Bool) => ({
    Effect,
    Principal: { AWS: '*' },
    Action,
    Resource: arn,
    Condition: { Bool },
  });
  const allowed = [!noAnonymous && 'Mount', !readOnly && 'Write', !noRoot && 'RootAccess']
    .filter(Boolean)
    .map((right) => `elasticfilesystem:Client${right}`);
  const viaTarget = 'elasticfilesystem:AccessedViaMountTarget';
  // A policy needs a statement even if it allows nothing.
  const base =
    allowed.length > 0
      ? statement('Allow', allowed, { [viaTarget]: 'true' })
      : statement('Deny', 'elasticfilesystem:Client*', { [viaTarget]: 'false' });
  const tls = statement('Deny', 'elasticfilesystem:Client*', { 'aws:SecureTransport': 'false' });
  return indented({ Version: '2012-10-17', Statement: tlsOnly ? [base, tls] : [base] });
}

function PolicyDialog({ api, id, arn, policy, reload, close }) {
  const [chosen, setChosen] = useState({});
  const [text, setText] = useState(policy ?? presetPolicy({}, arn));
  const choose = (next) => {
    setChosen(next);
    setText(presetPolicy(next, arn));
  };
  const preset = ([name, label]) => html`
    <${Checkbox}
      label=${label}
      checked=${chosen[name]}
      change=${(on) => choose({ ...chosen, [name]: on })}
    />
  `;
  const submit = () => api.putPolicy(id, text).then(reload);
  return html`
    <${FormDialog} title="Edit the policy" action="Save" submit=${submit} close=${close}>
      <div>
        ${Object.entries(PRESETS).map(preset)}
        <p class="hint">Changing an option replaces the text below.</p>
      </div>
      <textarea
        aria-label="Policy"
        rows="16"
        spellcheck=${false}
        value=${text}
        onInput=${(event) => setText(event.target.value)}
      />
    <//>
  `;
}

export function Policy({ api, id, fileSystem }) {
  const load = async () => {
    const found = await api.policy(id);
    return found && indented(JSON.parse(found.Policy.trim()));
  };
  const { data: policy, error, reload } = useLive(load, () => REFRESH_MS, [api, id]);
  if (policy === undefined) return html`<${Problem} error=${error} />`;
  const editing = { dialog: PolicyDialog, arn: fileSystem.FileSystemArn, api, id, policy, reload };
  const remove = () => api.deletePolicy(id).then(reload);
  const withoutPolicy = fileSystem.InheritedAccess
    ? `It inherits restrictions from ${fileSystem.InheritedAccess.SourceFileSystemId}.`
    : 'Every client that the security groups admit has full access.';
  const actions = html`
    <${DialogButton} label="Edit policy" ...${editing} />
    ${
      policy &&
      html`<${ConfirmButton} label="Delete" about="the policy" submit=${remove}>
        <p>Every client that the security groups admit will have full access.</p>
      <//>`
    }
  `;
  return html`
    <${Section} title="Policy" actions=${actions}>
      <${Problem} error=${error} />
      ${
        policy
          ? html`<pre class="panel prose">${policy}</pre>`
          : html`<p class="note">No policy. ${withoutPolicy}</p>`
      }
    <//>
  `;
}
