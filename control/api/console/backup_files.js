// The files of a recovery point: one directory, or a search below it.
import { DownloadButton } from './download.js';
import { bytes, dateAndTime } from './format.js';
import { Problem, Section, State, Table } from './parts.js';
import { html, useEffect, useState } from './vendor/preact.js';

const PAGE = 200;
// A page of a search can be empty. One click reads this many at most.
const REQUESTS_PER_CLICK = 10;

/** Null if the path is not UTF-8. */
function decodePath(encoded) {
  try {
    return decodeURIComponent(encoded);
  } catch {
    return null;
  }
}

// A point never changes, so nothing is polled.
function useFiles(api, query) {
  const [state, setState] = useState({ files: [], busy: true });
  const [clicks, setClicks] = useState(0);
  useEffect(() => {
    let wanted = true;
    const update = (change) => wanted && setState((known) => ({ ...known, ...change }));
    const load = async () => {
      let { files, marker } = state;
      const enough = files.length + PAGE;
      for (let n = 0; wanted && n < REQUESTS_PER_CLICK && files.length < enough; ++n) {
        const page = await api.recoveryPointFiles({ ...query, Marker: marker, MaxResults: PAGE });
        files = [...files, ...page.Files];
        marker = page.NextMarker;
        update({ files, marker });
        if (!marker) return;
      }
    };
    update({ busy: true, error: null });
    load().then(
      () => update({ busy: false }),
      (error) => update({ busy: false, error }),
    );
    return () => (wanted = false);
  }, [clicks]);
  return { ...state, more: () => setClicks(clicks + 1) };
}

const isDirectory = (file) => file.Type === 'DIRECTORY';
const byName = new Intl.Collator('en', { numeric: true }).compare;
const directoriesFirst = (a, b) => isDirectory(b) - isDirectory(a) || byName(a.Path, b.Path);

const ATTRIBUTES = [
  ['Size', (file) => (file.Size === undefined ? '–' : bytes(file.Size))],
  ['Modified', (file) => (file.Damage ? '–' : dateAndTime(file.ModificationTime))],
  ['Owner', (file) => (file.Damage ? '–' : `${file.Uid}:${file.Gid}`)],
  ['Mode', (file) => `${file.Permissions ?? '–'}${file.Acl ? '+' : ''}`],
];

function Listing({ api, query, link, actionsOf }) {
  const { files, marker, busy, error, more } = useFiles(api, query);
  const nameOf = (file) => {
    if (file.Damage) {
      return html`${file.Path} <${State} tone="bad">damaged<//>
        <div class="note">${file.Damage}</div>`;
    }
    const name = query.Pattern ? file.Path : file.Path.split('/').pop();
    if (isDirectory(file)) return html`<a href=${link + file.EncodedPath}>${name}/</a>`;
    return file.Target ? `${name} → ${file.Target}` : name;
  };
  const actions = (file) => {
    const path = decodePath(file.EncodedPath);
    return html`
      ${file.Type === 'REGULAR' && html`<${DownloadButton} api=${api} arn=${query.RecoveryPointArn} file=${file} />`}
      ${path ? actionsOf(path) : html`<span class="note">Not UTF-8: restore a parent</span>`}
    `;
  };
  const unfinished = busy || error || marker;
  const label = error ? 'Try again' : query.Pattern ? 'Search further' : 'Show more';
  return html`
    <${Table}
      columns=${[['Name', nameOf], ...ATTRIBUTES]}
      rows=${unfinished && files.length === 0 ? null : [...files].sort(directoriesFirst)}
      keyOf=${(file) => file.EncodedPath + file.Type}
      actions=${actions}
      empty=${query.Pattern ? 'No name matches.' : 'This directory is empty.'}
    />
    <${Problem} error=${error} />
    ${
      unfinished &&
      html`<p>
        <button type="button" disabled=${busy} onClick=${more}>${busy ? 'Reading …' : label}</button>
      </p>`
    }
  `;
}

function Breadcrumbs({ link, names }) {
  const crumb = (name, index) => {
    const href = [link, ...names.slice(0, index + 1)].join('/');
    return html`<span>/</span><a href=${href}><bdi>${decodePath(name) ?? name}</bdi></a>`;
  };
  return html`<nav class="facts" aria-label="Path">
    <a href=${link}>Root</a>${names.map(crumb)}
  </nav>`;
}

// Text without a wildcard matches anywhere in a name.
const patternOf = (text) => (/[*?]/.test(text) ? text : `*${text.replace(/[[\\]/g, '\\$&')}*`);

/**
 * `link` is the address of the point's root, and `names` is the percent-encoded path below it.
 * `actionsOf` gives the buttons for a path.
 */
export function BackupFiles({ api, arn, link, names, actionsOf }) {
  const [text, setText] = useState('');
  const onSubmit = (event) => {
    event.preventDefault();
    setText(event.target.elements.pattern.value.trim());
  };
  const search = html`<form role="search" onSubmit=${onSubmit}>
    <input
      type="search"
      name="pattern"
      placeholder="Name or *.pdf, then Enter"
      aria-label="Find files below this directory"
      maxlength="255"
      onInput=${(event) => event.target.value || setText('')}
    />
  </form>`;
  const query = {
    RecoveryPointArn: arn,
    EncodedPath: `/${names.join('/')}`,
    ...(text && { Pattern: patternOf(text), IgnoreCase: true }),
  };
  return html`
    <${Section} title="Files" actions=${search}>
      <${Breadcrumbs} link=${link} names=${names} />
      <${Listing} key=${text} ...${{ api, query, link, actionsOf }} />
    <//>
  `;
}
