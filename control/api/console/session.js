// Who uses this page. The access key stays in this tab: it is gone when the tab is closed.
import { Api } from './api.js';

const PLACE = 'openefs-access-key';

/** { api, caller }, or throws an error that says what is wrong. */
export async function signIn(key) {
  // A browser refuses to send other characters in a header.
  if (!/^[ -~]*$/.test(key.id)) throw new Error('An access key ID has only Latin letters and digits.');
  const api = new Api(key);
  const caller = await api.caller();
  sessionStorage.setItem(PLACE, JSON.stringify(key));
  return { api, caller };
}

/** The key with which this tab was signed in before it was loaded again. */
export function knownKey() {
  return JSON.parse(sessionStorage.getItem(PLACE));
}

export function signOut() {
  sessionStorage.removeItem(PLACE);
}
