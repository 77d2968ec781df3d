import { useEffect, useRef, useState } from './vendor/preact.js';

// A list comes in pages of 100, so a long one costs about two requests a second.
const MS_PER_ITEM = 5;
const KEEPS_TRYING = ' This page keeps trying.';

/** The pause before a whole list is loaded again: `ms`, or more if the list is long. */
export const paceOfList = (ms, items = []) => Math.max(ms, items.length * MS_PER_ITEM);

/**
 * What `load` answers, asked again `pace(data)` milliseconds after each answer for as long as
 * somebody can see the page: { data, error, reload }. What was known stays when a later call fails.
 * A call that the key may not make is not repeated, because each refusal is a row of the audit log.
 * Everything begins anew when one of `inputs` changes.
 */
export function useLive(load, pace, inputs) {
  const [state, setState] = useState({});
  const reload = useRef(() => {});
  useEffect(() => {
    let turn = 0; // the last call that was begun; answers to earlier ones are old
    let timer;
    const stop = () => {
      ++turn;
      clearTimeout(timer);
    };
    const look = async () => {
      stop();
      const mine = turn;
      const answer = await load().then(
        (data) => ({ data }),
        (error) => ({ error: error.isPassing ? new Error(error.message + KEEPS_TRYING) : error }),
      );
      if (mine !== turn) return;
      setState((known) => ({ data: known.data, ...answer }));
      if (!answer.error?.isDenial) timer = setTimeout(look, pace(answer.data));
    };
    const wake = () => (document.hidden ? stop() : look());
    reload.current = look;
    setState({});
    wake();
    document.addEventListener('visibilitychange', wake);
    return () => {
      stop();
      document.removeEventListener('visibilitychange', wake);
    };
  }, inputs);
  return { ...state, reload: () => reload.current() };
}
