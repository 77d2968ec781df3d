// The audit log: who changed what, and who was refused.
import { dateAndTime, printable } from './format.js';
import { useLive } from './live.js';
import { Field, Problem, Section, State, Table } from './parts.js';
import { html, useState } from './vendor/preact.js';

const EVERY_MS = 30_000;
const HIDDEN = 'HIDDEN_DUE_TO_SECURITY_REASONS';

// Longer ids are UUIDs, which may wrap at their hyphens.
const LONGEST_UNBROKEN_ID = 26;

const resourcesOf = ({ Resources: resources, record }) =>
  resources.map(
    ({ ResourceName: id }, i) =>
      html`<div>
        <span class=${id.length > LONGEST_UNBROKEN_ID ? '' : 'unbroken'}>${printable(id)}</span>${' '}
        <span class="any-length">${printable(record.resources[i].name)}</span>
      </div>`,
  );

function Caller({ Username: user, record }) {
  return html`${user ?? 'unidentified'}
    <div class="note">from ${record.sourceIPAddress}</div>
    <div class="note">${record.recipientAccountId}</div>`;
}

function Result({ errorCode: code, errorMessage: message }) {
  const words = (code ?? 'ok').split(/(?<=[a-z])(?=[A-Z])/).map((word) => html`${word}<wbr />`);
  return html`<span title=${message}><${State} tone=${code ? 'bad' : 'good'}><span>${words}</span><//></span>`;
}

// Secrets were replaced before the event was stored.
function Event({ EventName: name, record }) {
  const shown = ([key, value]) => {
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    return html`<code>${printable(`${key}=${text === HIDDEN ? '(hidden)' : text}`)}</code>${' '}`;
  };
  return html`${printable(name)}
    <div class="note arguments">${Object.entries(record.requestParameters ?? {}).map(shown)}</div>`;
}

const COLUMNS = [
  ['Event', Event],
  ['Time', (event) => dateAndTime(event.EventTime)],
  ['User', Caller],
  ['Resources', (event) => (event.Resources.length > 0 ? resourcesOf(event) : '–')],
  ['Result', ({ record }) => html`<${Result} ...${record} />`],
];

// By CloudTrail's name of the attribute.
const FILTERS = {
  ResourceName: { id: 'resource', label: 'Resource', placeholder: 'An id or a name' },
  Username: { id: 'user', label: 'User' },
  EventName: { id: 'event', label: 'Event', placeholder: 'Such as DeleteFileSystem' },
};

export function AuditLog({ api }) {
  const [typed, setTyped] = useState({});
  const [query, setQuery] = useState({});
  const { data, error } = useLive(
    () => api.auditEvents(query),
    () => EVERY_MS,
    [api, query],
  );
  const search = (event) => {
    event.preventDefault();
    const attributes = Object.entries(typed)
      .map(([key, text]) => ({ AttributeKey: key, AttributeValue: text.trim() }))
      .filter((attribute) => attribute.AttributeValue);
    setQuery({ LookupAttributes: attributes });
  };
  const filter = ([key, look]) => html`
    <${Field} ...${look} value=${typed[key] ?? ''} change=${(text) => setTyped({ ...typed, [key]: text })} />
  `;
  const turnTo = (label, token) =>
    html`<button type="button" onClick=${() => setQuery({ ...query, NextToken: token })}>${label}</button>`;
  const actions = [query.NextToken && turnTo('Newest'), data?.NextToken && turnTo('Older', data.NextToken)];
  return html`
    <header class="title"><h1 tabindex="-1">Audit log</h1></header>
    <${Section} title="Events" actions=${actions}>
      <form role="search" class="filters" onSubmit=${search}>
        ${Object.entries(FILTERS).map(filter)}
        <button type="submit">Search</button>
      </form>
      <${Problem} error=${error} />
      <div class="whole-words">
        <${Table}
          columns=${COLUMNS}
          rows=${data?.Events.map((event) => ({ ...event, record: JSON.parse(event.CloudTrailEvent) }))}
          keyOf=${(event) => event.EventId}
          empty=${data?.NextToken ? 'None so far. Older events remain to be searched.' : 'No events.'}
        />
      </div>
    <//>
  `;
}
