// The tags of a file system.
import { ConfirmButton, DialogButton, Field, FormDialog, Section, Table } from './parts.js';
import { html, useState } from './vendor/preact.js';

const COLUMNS = [
  ['Key', (tag) => tag.Key],
  ['Value', (tag) => tag.Value],
];

function TagDialog({ api, id, tag, reload, close }) {
  const [key, setKey] = useState(tag?.Key ?? '');
  const [value, setValue] = useState(tag?.Value ?? '');
  const submit = () => api.tag(id, { Key: key, Value: value }).then(reload);
  const title = tag ? `Edit tag ${key}` : 'Add a tag';
  return html`
    <${FormDialog} title=${title} action="Save" submit=${submit} close=${close}>
      ${!tag && html`<${Field} label="Key" id="key" value=${key} change=${setKey} required />`}
      <${Field} label="Value" id="value" value=${value} change=${setValue} />
    <//>
  `;
}

export function Tags({ api, id, fileSystem, reload }) {
  const editing = { dialog: TagDialog, api, id, reload };
  const remove = (tag) => api.untag(id, tag.Key).then(reload);
  const actions = (tag) => html`
    <${DialogButton} label="Edit" about="tag ${tag.Key}" tag=${tag} ...${editing} />
    <${ConfirmButton} label="Remove" about="tag ${tag.Key}" submit=${() => remove(tag)}>
      <p>Policies and backup plans that select by this tag will no longer match.</p>
    <//>
  `;
  return html`
    <${Section} title="Tags" actions=${html`<${DialogButton} label="Add tag" ...${editing} />`}>
      <${Table}
        columns=${COLUMNS}
        rows=${fileSystem.Tags}
        keyOf=${(tag) => tag.Key}
        actions=${actions}
        empty="No tags. The tag Name gives a file system its name."
      />
    <//>
  `;
}
