// Numbers and times as people read them.

const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

const digits = (value) => (value === 0 || value >= 100 ? value.toFixed(0) : value.toFixed(1));

export function bytes(value) {
  let unit = 0;
  while (value >= 1024 && unit < BYTE_UNITS.length - 1) {
    value /= 1024;
    ++unit;
  }
  return `${unit === 0 ? Math.round(value) : digits(value)} ${BYTE_UNITS[unit]}`;
}

export const rate = (value) => `${bytes(value)}/s`;

export function count(value) {
  return Math.round(value).toLocaleString('en');
}

export function milliseconds(value) {
  if (value < 1) return `${Math.round(value * 1000)} µs`;
  return value < 1000 ? `${digits(value)} ms` : `${digits(value / 1000)} s`;
}

export function duration(seconds) {
  if (seconds < 120) return `${Math.ceil(seconds)} s`;
  return seconds < 7200 ? `${Math.ceil(seconds / 60)} min` : `${Math.ceil(seconds / 3600)} h`;
}

/** "1 node", "2 nodes" */
export function several(number, word) {
  return `${count(number)} ${word}${number === 1 ? '' : 's'}`;
}

/** Of the API: seconds since 1970. */
export function day(seconds) {
  return new Date(seconds * 1000).toLocaleDateString('en', {
    day: 'numeric',
    month: 'short',
    year: 'numeric',
  });
}

/** Of the API: seconds since 1970. */
export function dateAndTime(seconds) {
  return new Date(seconds * 1000).toLocaleString('en', { dateStyle: 'medium', timeStyle: 'short' });
}

/** Of an item with a Uid or Gid: "1001 (ann)". */
export function owner({ Uid: uid, Gid: gid, OwnerName: name }) {
  return `${uid ?? gid}${name ? ` (${name})` : ''}`;
}

/** Of a running job: "40%, 3 min left". */
export function progress({ PercentDone: percent, SecondsLeft: seconds }) {
  return `${Math.floor(percent)}%${seconds ? `, ${duration(seconds)} left` : ''}`;
}

/** Control and bidirectional characters become escapes, as in the commands' output. */
export function printable(text) {
  const escape = (character) => `\\u${character.codePointAt(0).toString(16).padStart(4, '0')}`;
  return typeof text === 'string' ? text.replace(/[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu, escape) : text;
}
