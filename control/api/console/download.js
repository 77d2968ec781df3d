// Saves a file of a recovery point. Each request is signed, so the page fetches the file in ranges.
import { pause } from './api.js';
import { printable } from './format.js';
import { Problem } from './parts.js';
import { html, useEffect, useRef, useState } from './vendor/preact.js';

// Ranges grow while they arrive quickly, so none meets its time limit on a slow link.
const LEAST_RANGE = 128 * 1024;
const MOST_RANGE = 8 * 1024 * 1024;
const QUICK_MS = 3000;
const TRIES = 3;
const RETRY_MS = 1000;
const SAVING_MS = 60_000; // for the browser to begin reading the parts

/** Null if `goesOn` has stopped it. That is told how many bytes have arrived. */
async function fetchFile(api, arn, file, goesOn) {
  const parts = [];
  let length = LEAST_RANGE;
  for (let offset = 0, failures = 0; offset < file.Size; ) {
    if (!goesOn(offset)) return null;
    const beganMs = performance.now();
    const range = { RecoveryPointArn: arn, EncodedPath: file.EncodedPath, Offset: offset, Length: length };
    try {
      const part = await api.recoveryPointFile(range);
      if (part?.size !== Math.min(length, file.Size - offset)) throw new Error('The answer is not the file.');
      parts.push(part);
      offset += part.size;
      failures = 0;
      if (performance.now() - beganMs < QUICK_MS) length = Math.min(2 * length, MOST_RANGE);
    } catch (error) {
      if (!error.isPassing || ++failures === TRIES) throw error;
      length = LEAST_RANGE;
      await pause(RETRY_MS * failures);
    }
  }
  return goesOn(file.Size) ? new Blob(parts, { type: 'application/octet-stream' }) : null;
}

function save(blob, name) {
  const link = Object.assign(document.createElement('a'), { href: URL.createObjectURL(blob), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), SAVING_MS);
}

/** Nothing is saved unless the whole file has arrived. Leaving the page cancels it. */
export function DownloadButton({ api, arn, file }) {
  const [{ percent, error }, setState] = useState({});
  const turn = useRef(0);
  useEffect(() => () => ++turn.current, []);
  const download = async () => {
    const mine = ++turn.current;
    const show = (state) => {
      if (turn.current === mine) setState(state);
      return turn.current === mine;
    };
    try {
      const blob = await fetchFile(api, arn, file, (done) => show({ percent: Math.floor((100 * done) / (file.Size || 1)) }));
      if (blob) save(blob, file.Path.split('/').pop());
      show({});
    } catch (problem) {
      show({ error: problem });
    }
  };
  const cancel = () => {
    ++turn.current;
    setState({});
  };
  const [label, onClick] = percent === undefined ? ['Download', download] : [`Cancel at ${percent}%`, cancel];
  return html`
    <button type="button" class="small" aria-label=${printable(`${label} ${file.Path}`)} onClick=${onClick}>${label}</button>
    <${Problem} error=${error} />
  `;
}
