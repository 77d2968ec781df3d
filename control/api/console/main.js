// The console: a page that is a client of the API like any other, with the access key of whoever
// uses it.
import { useActivity } from './activity.js';
import { AuditLog } from './audit.js';
import { AllBackups } from './backups.js';
import { Cluster } from './cluster.js';
import { FileSystem } from './file_system.js';
import { FileSystems } from './file_systems.js';
import { summary } from './health.js';
import { useLive } from './live.js';
import { DialogHost, State } from './parts.js';
import { knownKey, signIn, signOut } from './session.js';
import { SignIn } from './sign_in.js';
import { html, render, useEffect, useRef, useState } from './vendor/preact.js';

const CLUSTER_MS = 5000;

// "#/file-systems/fs-0123" as ["file-systems", "fs-0123"]
function usePlace() {
  const read = () => location.hash.split('/').slice(1);
  const [place, setPlace] = useState(read);
  useEffect(() => {
    const follow = () => setPlace(read());
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  return place;
}

// Who goes by keyboard or ear begins at the heading of the page that he has come to.
function useHeading(place) {
  const first = useRef(true);
  useEffect(() => {
    document.title = `${document.querySelector('h1').textContent} – openefs`;
  });
  useEffect(() => {
    if (!first.current) {
      scrollTo(0, 0);
      document.querySelector('h1').focus({ preventScroll: true });
    }
    first.current = false;
  }, [place.join('/')]);
}

function Page({ place, ...all }) {
  const [kind, id, tab] = place;
  if (kind === 'cluster' && all.caller.Administrator) return html`<${Cluster} ...${all} />`;
  if (kind === 'audit') return html`<${AuditLog} ...${all} />`;
  if (kind === 'backups') return html`<${AllBackups} place=${place.slice(1)} ...${all} />`;
  if (kind === 'file-systems' && id) {
    return html`<${FileSystem} key=${id} id=${id} tab=${tab} ...${all} />`;
  }
  return html`<${FileSystems} ...${all} />`;
}

function Health({ cluster }) {
  const { tone, text } = summary(cluster);
  const look = tone === 'good' ? 'unseen' : '';
  return html`<${State} tone=${tone}><span class=${look}>${text}</span><//>`;
}

function Bar({ caller, cluster, place, leave }) {
  const atCluster = place[0] === 'cluster';
  const atBackups = place[0] === 'backups';
  const atAudit = place[0] === 'audit';
  const current = (here) => (here ? 'page' : undefined);
  return html`
    <header class="bar">
      <a class="brand" href="#/"><img src="icon.svg" alt="" width="22" height="22" />openefs</a>
      <nav aria-label="Pages">
        <a href="#/" aria-current=${current(!atCluster && !atBackups && !atAudit)}>File systems</a>
        <a href="#/backups" aria-current=${current(atBackups)}>Backups</a>
        <a href="#/audit" aria-current=${current(atAudit)}>Audit log</a>
        ${
          caller.Administrator &&
          html`<a href="#/cluster" aria-current=${current(atCluster)}>
            Cluster ${cluster.data && html`<${Health} cluster=${cluster} />`}
          </a>`
        }
      </nav>
      <span class="who">${caller.User} · ${caller.Account}</span>
      <button type="button" class="small" onClick=${leave}>Sign out</button>
    </header>
  `;
}

function Console({ api, caller, leave }) {
  const place = usePlace();
  const activity = useActivity(api, caller.Administrator);
  const load = async () => (caller.Administrator ? api.cluster() : null);
  const cluster = useLive(load, () => (caller.Administrator ? CLUSTER_MS : 3_600_000), [api]);
  useHeading(place);
  return html`
    <${Bar} caller=${caller} cluster=${cluster} place=${place} leave=${leave} />
    <${DialogHost}>
      <main>
        <${Page} place=${place} api=${api} caller=${caller} activity=${activity} cluster=${cluster} />
      </main>
    <//>
  `;
}

function App({ known }) {
  const [session, setSession] = useState(known);
  const leave = () => {
    signOut();
    setSession({});
  };
  if (!session.api) return html`<${SignIn} enter=${setSession} reason=${session.reason} />`;
  return html`<${Console} ...${session} leave=${leave} />`;
}

const key = knownKey();
const known = key ? await signIn(key).catch((reason) => ({ reason })) : {};
render(html`<${App} known=${known} />`, document.getElementById('app'));
