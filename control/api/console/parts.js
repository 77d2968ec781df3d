// What several pages are made of.
import { count, printable } from './format.js';
import {
  createContext,
  html,
  useContext,
  useEffect,
  useLayoutEffect,
  useRef,
  useState,
} from './vendor/preact.js';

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

const OpenDialog = createContext();

/**
 * Shows the dialog that a DialogButton below it has opened. The dialog keeps the properties that it
 * was opened with, and outlives its button, so that no poll changes its meaning or hides its result.
 */
export function DialogHost({ children }) {
  const [shown, setShown] = useState(null);
  const open = (dialog, properties) => {
    const close = () => setShown((now) => (now === opened ? null : now));
    const opened = html`<${dialog} ...${properties} key=${close} close=${close} />`;
    setShown(opened);
  };
  return html`<${OpenDialog.Provider} value=${open}>${children}<//>${shown}`;
}

// The API names a member of its request, and a person knows the label of a field.
function withLabel(error, form) {
  const { Member: member, Reason: reason } = error.members ?? {};
  const field = member && [...form.elements].find((each) => each.dataset.member === member);
  return field ? new Error(`${field.labels[0].textContent} ${reason}.`) : error;
}

/**
 * A dialog with one form. Every change goes through one, and its `submit` makes one changing call, so
 * that a refusal changes nothing. If `submit` fails, the dialog says why and stays. It cannot be left
 * meanwhile, because leaving would not stop the change.
 */
export function FormDialog({ title, action, dangerous, ready = true, submit, close, children }) {
  const dialog = useRef();
  const running = useRef(false); // `busy` follows only with the next drawing
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState(null);
  const shut = () => running.current || dialog.current?.close(); // gives the keyboard back
  useLayoutEffect(() => {
    dialog.current.showModal();
    addEventListener('hashchange', shut);
    return () => removeEventListener('hashchange', shut);
  }, []);
  const onSubmit = async (event) => {
    event.preventDefault();
    if (running.current || !ready) return;
    const form = event.target;
    running.current = true;
    setBusy(true);
    setError(null);
    try {
      await submit();
      running.current = false;
      shut();
    } catch (problem) {
      running.current = false;
      setError(withLabel(problem, form));
      setBusy(false);
    }
  };
  const onCancel = (event) => running.current && event.preventDefault();
  // Browsers close a dialog at the second Escape, even if the page objects.
  const onClose = () => (running.current ? dialog.current.showModal() : close());
  return html`
    <dialog ref=${dialog} ...${{ onCancel, onClose }} aria-labelledby="dialog-title">
      <form onSubmit=${onSubmit}>
        <h2 id="dialog-title">${title}</h2>
        ${children}
        <${Problem} error=${error} />
        <div class="actions">
          <button type="button" disabled=${busy} onClick=${shut}>Cancel</button>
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

const TYPING_MS = 200;
const CHANGED_MEANWHILE =
  'Someone has changed this since the form was opened, so nothing was saved. The form now shows ' +
  'their change.';

const isSame = (one, other) => JSON.stringify(one) === JSON.stringify(other);
const only = (object, keeps) => Object.fromEntries(Object.entries(object).filter(keeps));

/**
 * A form that changes settings. `read` asks for those in force, as an object with the values of the
 * fields, and is asked again when `subject` changes. `fields(values, field, inForce)` draws them, and
 * `field(name)` gives the properties of one. `children` come first, and may choose the subject.
 *
 * `save(values, changes)` is called only if a value differs from the one in force, and if the settings
 * are still those that were shown. `proposal(inForce)` may give values for settings that are not set.
 */
export function EditDialog({ read, subject, proposal, fields, save, children, ...properties }) {
  const [known, setKnown] = useState(null);
  const [edits, setEdits] = useState({});
  const area = useRef();
  useEffect(() => {
    let wanted = true;
    const keep = (answer) => wanted && setKnown((old) => ({ inForce: old?.inForce, subject, ...answer }));
    const ask = () => read().then((inForce) => keep({ inForce }), (error) => keep({ error }));
    const timer = setTimeout(ask, known ? TYPING_MS : 0);
    return () => {
      wanted = false;
      clearTimeout(timer);
    };
  }, [subject]);
  const inForce = known?.inForce;
  useLayoutEffect(() => {
    if (!children) area.current?.querySelector('input, select, textarea')?.focus();
  }, [Boolean(inForce)]);
  const values = inForce && { ...inForce, ...proposal?.(inForce), ...edits };
  const field = (name) => ({
    id: name,
    value: values[name],
    change: (value) => setEdits((others) => ({ ...others, [name]: value })),
  });
  const submit = async () => {
    const changes = only(values, ([name, value]) => !isSame(value, inForce[name]));
    if (Object.keys(changes).length === 0) return;
    const now = await read();
    if (isSame(now, inForce)) return save(values, changes);
    setKnown({ subject, inForce: now });
    setEdits(only(edits, ([name]) => isSame(now[name], inForce[name])));
    throw new Error(CHANGED_MEANWHILE);
  };
  const ready = Boolean(known) && known.subject === subject && !known.error;
  return html`
    <${FormDialog} action="Save" ...${properties} ready=${ready} submit=${submit}>
      ${children}
      ${values && html`<div class="fields" ref=${area}>${fields(values, field, inForce)}</div>`}
      ${!known && html`<p class="note">Reading the settings …</p>`}
      <${Problem} error=${known?.error} />
    <//>
  `;
}

/** A labelled input; `hint` is read out with it. `member` is its name in the API's errors. */
export function Field({ label, hint, id, value, change, member, ...attributes }) {
  return html`
    <div class="field">
      <label for=${id}>${label}</label>
      <input
        id=${id}
        value=${value}
        data-member=${member}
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
export function DialogButton({ label, about, look, disabled, dialog, ...properties }) {
  const open = useContext(OpenDialog);
  return html`
    <button
      type="button"
      class=${look ?? (about && 'small')}
      aria-label=${about && `${label} ${about}`}
      aria-haspopup="dialog"
      disabled=${disabled}
      onClick=${() => open(dialog, properties)}
    >
      ${label}
    </button>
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

export function Checkbox({ label, value: checked, change }) {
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
 * `columns` are as in NumberTable, and `actions` gives the buttons of a row. `keyOf` keeps the
 * keyboard in its row while other rows come and go.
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
