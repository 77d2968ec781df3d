// What several pages are made of.
import { count, printable } from './format.js';
import { html, useEffect, useLayoutEffect, useRef, useState } from './vendor/preact.js';

// Every answer of the server draws a page anew, which takes too long with thousands of rows.
const FIRST_ROWS = 500;

/** The rows to draw, and a button for the rest if some are left out. */
export function useFirstRows(rows) {
  const [all, setAll] = useState(false);
  if (all || !rows || rows.length <= FIRST_ROWS) return [rows, null];
  const label = `Show all ${count(rows.length)}`;
  return [
    rows.slice(0, FIRST_ROWS),
    html`<button type="button" onClick=${() => setAll(true)}>${label}</button>`,
  ];
}

export function Problem({ error }) {
  return error ? html`<p class="problem" role="alert">${error.message}</p>` : null;
}

/** A state in a word. `tone`: good, busy, bad or quiet. */
export function State({ tone, children }) {
  return html`<span class="state ${tone}">${children}</span>`;
}

const TONES = {
  available: 'good',
  creating: 'busy',
  updating: 'busy',
  deleting: 'quiet',
  error: 'bad',
};

/** The API's life-cycle state of anything. */
export function LifeCycle({ state }) {
  return html`<${State} tone=${TONES[state]}>${state}<//>`;
}

// The clipboard's own interface is missing on plain HTTP. This way works everywhere, and where it
// is refused the text is selected at least.
function copy(element) {
  getSelection().selectAllChildren(element);
  return document.execCommand('copy');
}

const SHOWN_MS = 2000;

/** `what` is copied, for those who hear the button and do not see what stands beside it. */
export function Copyable({ text, what, className = '' }) {
  const code = useRef();
  const [said, setSaid] = useState('');
  useEffect(() => {
    if (!said) return;
    const timer = setTimeout(() => setSaid(''), SHOWN_MS);
    return () => clearTimeout(timer);
  }, [said]);
  const onClick = () => setSaid(copy(code.current) ? 'Copied' : 'Press Ctrl+C');
  return html`
    <div class="copyable ${className}">
      <code ref=${code}>${text}</code>
      <button type="button" class="small" aria-label="Copy ${what}" onClick=${onClick}>
        ${said || 'Copy'}
      </button>
      <span class="unseen" role="status">${said}</span>
    </div>
  `;
}

/**
 * A dialog with one form. `submit` may take its time and fail; then the dialog says why and stays.
 * The browser keeps the keyboard inside, and closes it on Escape.
 */
export function FormDialog({ title, action, dangerous, ready = true, submit, close, children }) {
  const dialog = useRef();
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState(null);
  useLayoutEffect(() => dialog.current.showModal(), []);
  const shut = () => dialog.current?.close(); // gives the keyboard back to where it was
  const onSubmit = async (event) => {
    event.preventDefault();
    if (busy || !ready) return;
    setBusy(true);
    setError(null);
    try {
      await submit();
      shut();
    } catch (problem) {
      setError(problem);
      setBusy(false);
    }
  };
  return html`
    <dialog ref=${dialog} onClose=${close} aria-labelledby="dialog-title">
      <form onSubmit=${onSubmit}>
        <h2 id="dialog-title">${title}</h2>
        ${children}
        <${Problem} error=${error} />
        <div class="actions">
          <button type="button" onClick=${shut}>Cancel</button>
          <button
            type="submit"
            class=${dangerous ? 'danger' : 'primary'}
            disabled=${busy || !ready}
          >
            ${busy ? 'One moment …' : action}
          </button>
        </div>
      </form>
    </dialog>
  `;
}

/** A labelled input; `hint` is read out with it. */
export function Field({ label, hint, id, value, change, ...attributes }) {
  return html`
    <div class="field">
      <label for=${id}>${label}</label>
      <input
        id=${id}
        value=${value}
        onInput=${(event) => change(event.target.value)}
        aria-describedby=${hint ? `${id}-hint` : undefined}
        ...${attributes}
      />
      ${hint && html`<p class="hint" id="${id}-hint">${hint}</p>`}
    </div>
  `;
}

/** A labelled list to choose from. `options` are pairs of a value and its words. */
export function Select({ label, hint, id, value, change, options }) {
  return html`
    <div class="field">
      <label for=${id}>${label}</label>
      <select
        id=${id}
        value=${value}
        onChange=${(event) => change(event.target.value)}
        aria-describedby=${hint ? `${id}-hint` : undefined}
      >
        ${options.map(([option, words]) => html`<option value=${option}>${words}</option>`)}
      </select>
      ${hint && html`<p class="hint" id="${id}-hint">${hint}</p>`}
    </div>
  `;
}

/**
 * A button that opens `dialog`, which gets the other properties and `close`. In a row, `about` names
 * the row for screen readers.
 */
export function DialogButton({ label, about, dialog, ...properties }) {
  const [open, setOpen] = useState(false);
  return html`
    <button
      type="button"
      class=${about && 'small'}
      aria-label=${about && `${label} ${about}`}
      onClick=${() => setOpen(true)}
    >
      ${label}
    </button>
    ${open && html`<${dialog} ...${properties} close=${() => setOpen(false)} />`}
  `;
}

/** `columns` are pairs of a heading and a function of a row. The first column names the row. */
export function NumberTable({ columns: [[title, nameOf], ...numbers], rows }) {
  const cells = (row) =>
    numbers.map(([label, of]) => html`<td data-label=${label} class="number">${printable(of(row))}</td>`);
  return html`
    <table class="numbers">
      <thead>
        <tr>
          <th scope="col">${title}</th>
          ${numbers.map(([label]) => html`<th scope="col" class="number">${label}</th>`)}
        </tr>
      </thead>
      <tbody>
        ${rows.map((row) => html`<tr><th scope="row">${printable(nameOf(row))}</th>${cells(row)}</tr>`)}
      </tbody>
    </table>
  `;
}

/** A button for a destructive action. Its children explain the consequences. */
export function ConfirmButton({ label, about, ...properties }) {
  const dialog = { dialog: FormDialog, title: printable(`${label} ${about}?`), action: label, dangerous: true };
  return html`<${DialogButton} label=${label} about=${about} ...${dialog} ...${properties} />`;
}

export function Checkbox({ label, checked, change }) {
  const onChange = (event) => change(event.target.checked);
  return html`
    <label class="check"><input type="checkbox" ...${{ checked, onChange }} />${label}</label>
  `;
}

export function Section({ title, actions, children }) {
  return html`
    <section aria-label=${title}>
      <header class="title">
        <h2>${title}</h2>
        <div class="actions">${actions}</div>
      </header>
      ${children}
    </section>
  `;
}

/**
 * `columns` are as in NumberTable, and `actions` gives the buttons of a row. `keyOf` keeps an open
 * dialog with its row while other rows come and go.
 */
export function Table({ columns: [[title, nameOf], ...others], rows, keyOf, actions, empty }) {
  const [shown, showAll] = useFirstRows(rows);
  if (!rows) return null;
  if (rows.length === 0) return html`<p class="note">${empty}</p>`;
  const line = (row) => html`
    <tr key=${keyOf(row)}>
      <th scope="row">${printable(nameOf(row))}</th>
      ${others.map(([label, of]) => html`<td data-label=${label}>${printable(of(row))}</td>`)}
      ${actions && html`<td><div class="actions">${actions(row)}</div></td>`}
    </tr>
  `;
  return html`
    <table class="items">
      <thead>
        <tr>
          ${[[title], ...others].map(([label]) => html`<th scope="col">${label}</th>`)}
          ${actions && html`<th scope="col"><span class="unseen">Actions</span></th>`}
        </tr>
      </thead>
      <tbody>
        ${shown.map(line)}
      </tbody>
    </table>
    ${showAll}
  `;
}
