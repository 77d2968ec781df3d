// A file system's audit log: who mounted it, and who changed its names and permissions.
import { count, dateAndTime } from './format.js';
import { useLive } from './live.js';
import { DialogButton, Field, FormDialog, Problem, Section, Table } from './parts.js';
import { html, useState } from './vendor/preact.js';

const EVERY_MS = 10_000;

const when = (time) => dateAndTime(Date.parse(time) / 1000);
const permissions = ({ Mode: mode, Uid: uid, Gid: gid, Acl: acl = '' }) => `${mode} ${uid}:${gid} ${acl}`.trim();

function subjectOf(event) {
  if (!event.Path) return event.ClientName ?? '–';
  const path = event.NameUnknown ? `inode ${event.Inode} in ${event.Path}` : event.Path;
  if (event.NewPath) return `${path} → ${event.NewPath}`;
  if (event.Old) return `${path} (${permissions(event.Old)} → ${permissions(event.New)})`;
  return event.Replaced ? `${path} (replaced by a rename)` : path;
}

const COLUMNS = [
  ['Event', (event) => event.Event],
  ['Time', (event) => when(event.Time)],
  ['Subject', subjectOf],
  ['User', (event) => `${event.Uid}${'ClaimedUid' in event ? ` (claimed ${event.ClaimedUid})` : ''}`],
  ['Client', (event) => [event.ClientAddress, event.AccessPointId, event.Principal].filter(Boolean).join(' ')],
];

function notesOf(log) {
  return [
    log.Enabled ? `Recording, up to ${log.SizeMib} MiB.` : 'Recording is off.',
    log.OverwrittenBefore && `Events before ${when(log.OverwrittenBefore)} have been overwritten.`,
    log.LastDropped &&
      `${count(log.DroppedEvents)} events were dropped for lack of disk space, the last on ${when(log.LastDropped)}.`,
  ]
    .filter(Boolean)
    .join(' ');
}

function RecordingButton({ api, id, isOn, reload }) {
  const action = isOn ? 'Turn off' : 'Turn on';
  return html`
    <${DialogButton}
      label=${isOn ? 'Stop recording' : 'Start recording'}
      dialog=${FormDialog}
      title="${action} the file audit log?"
      action=${action}
      submit=${() => api.putFileAudit(id, { Enabled: !isOn }).then(reload)}
    >
      <p>It records mounts, creations, removals, renames and permission changes. Turning it off keeps its events.</p>
    <//>
  `;
}

export function FileAudit({ api, id }) {
  const [typed, setTyped] = useState('');
  const [query, setQuery] = useState({});
  const { data, error, reload } = useLive(
    () => api.fileEvents(id, query),
    () => EVERY_MS,
    [api, id, query],
  );
  const search = (event) => {
    event.preventDefault();
    setQuery(typed ? { FilePath: typed } : {});
  };
  const turnTo = (label, token) => {
    const page = { ...(query.FilePath && { FilePath: query.FilePath }), ...(token && { NextToken: token }) };
    return html`<button type="button" onClick=${() => setQuery(page)}>${label}</button>`;
  };
  const actions = [
    query.NextToken && turnTo('Newest'),
    data?.NextToken && turnTo('Older', data.NextToken),
    data && html`<${RecordingButton} api=${api} id=${id} isOn=${data.Log.Enabled} reload=${reload} />`,
  ];
  return html`
    <${Section} title="File events" actions=${actions}>
      ${data && html`<p class="note">${notesOf(data.Log)}</p>`}
      <form role="search" onSubmit=${search}>
        <${Field}
          label="Path"
          hint="From the root of the file system. Press Enter to search."
          id="path"
          value=${typed}
          change=${setTyped}
        />
      </form>
      <${Problem} error=${error} />
      <${Table}
        columns=${COLUMNS}
        rows=${data?.Events}
        keyOf=${(event) => JSON.stringify(event)}
        empty=${data?.NextToken ? 'None so far. Older events remain to be searched.' : 'No events.'}
      />
    <//>
  `;
}
