// Access points: directories of a file system that look like one of their own.
import { several } from './format.js';
import { useLive } from './live.js';
import { addressesOf, efsCommand } from './mount_commands.js';
import { Copyable, Field, FormDialog, Problem } from './parts.js';
import { newToken } from './token.js';
import { html, useState } from './vendor/preact.js';

const EVERY_MS = 15_000;

// Whoever mounts through it is this user; without one clients keep their own identity.
function membersOf({ name, path, uid, gid }) {
  const user = uid === '' ? null : { Uid: Number(uid), Gid: Number(gid || uid) };
  const owner = { OwnerUid: user?.Uid ?? 0, OwnerGid: user?.Gid ?? 0, Permissions: '0755' };
  return {
    RootDirectory: path === '/' ? { Path: path } : { Path: path, CreationInfo: owner },
    ...(user && { PosixUser: user }),
    ...(name && { Tags: [{ Key: 'Name', Value: name }] }),
  };
}

function CreateDialog({ api, id, reload, close }) {
  const [values, setValues] = useState({ name: '', path: '/', uid: '', gid: '' });
  const [token] = useState(newToken);
  const field = (name) => ({
    id: `access-point-${name}`,
    value: values[name],
    change: (value) => setValues({ ...values, [name]: value }),
  });
  const submit = async () => {
    await api
      .createAccessPoint({ ClientToken: token, FileSystemId: id, ...membersOf(values) })
      .catch((error) => {
        if (error.code !== 'AccessPointAlreadyExists') throw error;
      });
    reload();
  };
  return html`
    <${FormDialog} title="Create an access point" action="Create" submit=${submit} close=${close}>
      <${Field} label="Name" ...${field('name')} maxlength="256" autocomplete="off" autofocus />
      <${Field}
        label="Directory"
        ...${field('path')}
        hint="Clients see it as /. It is made when it is first mounted, if it is missing."
        required
      />
      <div class="pair">
        <${Field}
          label="User id"
          ...${field('uid')}
          type="number"
          min="0"
          max="4294967295"
          placeholder="their own"
        />
        <${Field}
          label="Group id"
          ...${field('gid')}
          type="number"
          min="0"
          max="4294967295"
          placeholder="as the user"
        />
      </div>
    <//>
  `;
}

function DeleteDialog({ api, point, own, reload, close }) {
  const submit = async () => {
    for (const target of own) await api.deleteMountTarget(target.MountTargetId);
    await api.deleteAccessPoint(point.AccessPointId).catch((error) => {
      if (error.code !== 'AccessPointNotFound') throw error;
    });
    reload();
  };
  return html`
    <${FormDialog}
      title="Delete the access point ${point.Name || point.AccessPointId}?"
      action="Delete"
      dangerous
      submit=${submit}
      close=${close}
    >
      <p>Its files stay. Who has mounted through it goes on until his connection ends.</p>
      ${
        own.length > 0 &&
        html`<p>Its own addresses go with it: ${own.flatMap(addressesOf).join(', ')}.</p>`
      }
    <//>
  `;
}

function Point({ point, address, remove }) {
  const user = point.PosixUser;
  const name = point.Name || point.AccessPointId;
  return html`
    <li>
      <div class="line">
        <strong>${name}</strong>
        ${point.Name && html`<span class="id">${point.AccessPointId}</span>`}
        <span class="facts">
          <code>${point.RootDirectory.Path}</code>
          ${user ? `as user ${user.Uid}, group ${user.Gid}` : 'with their own identity'}
        </span>
        <button
          type="button"
          class="small"
          aria-label="Delete the access point ${name}"
          onClick=${remove}
        >
          Delete
        </button>
      </div>
      ${
        address &&
        html`<${Copyable}
          text=${efsCommand(point.FileSystemId, address, point.AccessPointId)}
          what="the command for ${name}"
        />`
      }
    </li>
  `;
}

export function AccessPoints({ api, id, targets }) {
  const [pages, setPages] = useState(1);
  const [dialog, setDialog] = useState(null);
  const list = useLive(
    () => api.accessPoints(id, pages),
    () => EVERY_MS,
    [api, id, pages],
  );
  const [address] = targets
    .filter((target) => target.LifeCycleState === 'available' && !target.AccessPointId)
    .flatMap(addressesOf);
  const common = { api, id, reload: list.reload, close: () => setDialog(null) };
  const points = list.data?.all;
  return html`
    <section aria-labelledby="access-points">
      <header class="title">
        <h2 id="access-points">Access points</h2>
        <button type="button" onClick=${() => setDialog(html`<${CreateDialog} ...${common} />`)}>
          Create access point
        </button>
      </header>
      <${Problem} error=${list.error} />
      ${
        points?.length === 0 &&
        html`<p class="note">None. An access point shows clients one directory, as one user.</p>`
      }
      ${
        points?.length > 0 &&
        html`<ul class="panel rows">
          ${points.map((point) => {
            const own = targets.filter((target) => target.AccessPointId === point.AccessPointId);
            const remove = () =>
              setDialog(html`<${DeleteDialog} ...${common} point=${point} own=${own} />`);
            return html`<${Point}
              key=${point.AccessPointId}
              point=${point}
              address=${address}
              remove=${remove}
            />`;
          })}
        </ul>`
      }
      ${
        list.data?.more &&
        html`<button type="button" onClick=${() => setPages(pages + 1)}>
          Show more than ${several(points.length, 'access point')}
        </button>`
      }
      ${dialog}
    </section>
  `;
}
