// The tags of a file system.
import { ConfirmButton, DialogButton, EditDialog, Field, FormDialog, Section, Table } from './parts.js';
import { html, useState } from './vendor/preact.js';

const COLUMNS = [
  ['Key', (tag) => tag.Key],
  ['Value', (tag) => tag.Value],
];

const VALUE = { label: 'Value', member: 'Tags[0].Value' };

function AddDialog({ api, id, reload, close }) {
  const [key, setKey] = useState('');
  const [value, setValue] = useState('');
  const submit = () => api.tag(id, { Key: key, Value: value }, true).then(reload);
  return html`
    <${FormDialog} title="Add a tag" action="Add" submit=${submit} close=${close}>
      <${Field} label="Key" id="key" member="Tags[0].Key" value=${key} change=${setKey} required />
      <${Field} ...${VALUE} id="value" value=${value} change=${setValue} />
    <//>
  `;
}

function TagDialog({ api, id, tag: { Key: key }, reload, close }) {
  const read = async () => {
    const { Tags: tags } = await api.fileSystem(id);
    return { value: tags.find((tag) => tag.Key === key)?.Value ?? '' };
  };
  const save = ({ value }) => api.tag(id, { Key: key, Value: value }).then(reload);
  const fields = (_, field) => html`<${Field} ...${VALUE} ...${field('value')} />`;
  return html`<${EditDialog} title="Edit tag ${key}" ...${{ read, fields, save, close }} />`;
}

export function Tags({ api, id, fileSystem, reload }) {
  const editing = { dialog: TagDialog, api, id, reload };
  const add = html`<${DialogButton} label="Add tag" ...${editing} dialog=${AddDialog} />`;
  const remove = (tag) => api.untag(id, tag.Key).then(reload);
  const actions = (tag) => html`
    <${DialogButton} label="Edit" about="tag ${tag.Key}" tag=${tag} ...${editing} />
    <${ConfirmButton} label="Remove" about="tag ${tag.Key}" submit=${() => remove(tag)}>
      <p>Policies and backup plans that select by this tag will no longer match.</p>
    <//>
  `;
  return html`
    <${Section} title="Tags" actions=${add}>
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
