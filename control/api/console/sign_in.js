import { Field, Problem } from './parts.js';
import { signIn } from './session.js';
import { html, useState } from './vendor/preact.js';

export function SignIn({ enter, reason }) {
  const [id, setId] = useState('');
  const [secret, setSecret] = useState('');
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState(reason);
  const onSubmit = async (event) => {
    event.preventDefault();
    setBusy(true);
    try {
      enter(await signIn({ id: id.trim(), secret: secret.trim() }));
    } catch (problem) {
      setError(problem);
      setBusy(false);
    }
  };
  return html`
    <main class="sign-in">
      <form class="panel" onSubmit=${onSubmit}>
        <h1><img src="icon.svg" alt="" width="28" height="28" />openefs</h1>
        <${Field}
          label="Access key ID"
          id="key-id"
          value=${id}
          change=${setId}
          autocomplete="username"
          spellcheck=${false}
          autofocus
          required
        />
        <${Field}
          label="Secret access key"
          id="secret"
          type="password"
          value=${secret}
          change=${setSecret}
          autocomplete="current-password"
          required
        />
        <${Problem} error=${error} />
        <button type="submit" class="primary" disabled=${busy}>Sign in</button>
      </form>
      <p class="hint">
        <code>openefs access create NAME</code> makes a key. <code>openefs dev</code> prints one
        when it starts.
      </p>
    </main>
  `;
}
