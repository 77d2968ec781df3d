// Access points: directories of a file system that look like one of their own.
import { several } from './format.js';
import { useLive } from './live.js';
import { addressesOf, efsCommand, nfsCommand } from './mount_commands.js';
import { DeleteTargetButton } from './mount_targets.js';
import { ConfirmButton, Copyable, DialogButton, Field, FormDialog, Problem } from './parts.js';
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
    if (values.gid !== '' && values.uid === '') throw new Error('A group id needs a user id. Give both, or neither.');
    await api.createAccessPoint({ ClientToken: token, FileSystemId: id, ...membersOf(values) }).then(reload);
  };
  return html`
    <${FormDialog} title="Create an access point" action="Create" submit=${submit} close=${close}>
      <${Field} label="Name" ...${field('name')} member="Tags[0].Value" maxlength="256" autocomplete="off" autofocus />
      <${Field}
        label="Directory"
        ...${field('path')}
        member="RootDirectory.Path"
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

function DeleteButton({ api, point, own, reload }) {
  const submit = () => api.deleteAccessPoint(point.AccessPointId).then(reload);
  return html`
    <${ConfirmButton} label="Delete" about="the access point ${point.Name || point.AccessPointId}" submit=${submit}>
      <p>Its files stay. Clients that have mounted ${point.AccessPointId} are cut off.</p>
      ${own.length > 0 && html`<p>Its own addresses go with it: ${own.flatMap(addressesOf).join(', ')}.</p>`}
    <//>
  `;
}

function OwnTarget({ api, caller, target, reload }) {
  const command = (address) => html`
    <${Copyable}
      text=${nfsCommand(address, caller.NfsPort, false, target.AccessPointId)}
      what="the command for ${address}"
    />
  `;
  return html`
    <div class="zone-line">
      <span class="zone">${target.AvailabilityZoneName}</span>
      <div class="commands">${addressesOf(target).map(command)}</div>
      <${DeleteTargetButton} ...${{ api, target, reload }} />
    </div>
  `;
}

function Point({ point, address, own, ...common }) {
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
        <${DeleteButton} point=${point} own=${own} ...${common} />
      </div>
      ${
        address &&
        html`<${Copyable}
          text=${efsCommand(common.fileSystem, address, point.AccessPointId)}
          what="the command for ${name}"
        />`
      }
      ${own.map((target) => html`<${OwnTarget} key=${target.MountTargetId} target=${target} ...${common} />`)}
    </li>
  `;
}

export function AccessPoints({ api, caller, id, fileSystem, targets, reload: reloadPage }) {
  const [pages, setPages] = useState(1);
  const list = useLive(
    () => api.accessPoints(id, pages),
    () => EVERY_MS,
    [api, id, pages],
  );
  const [address] = targets
    .filter((target) => target.LifeCycleState === 'available' && !target.AccessPointId)
    .flatMap(addressesOf);
  const reload = () => Promise.all([list.reload(), reloadPage()]);
  const common = { api, caller, id, fileSystem, reload };
  const points = list.data?.all;
  return html`
    <section aria-labelledby="access-points">
      <header class="title">
        <h2 id="access-points">Access points</h2>
        <${DialogButton} label="Create access point" dialog=${CreateDialog} ...${common} />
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
            return html`<${Point} key=${point.AccessPointId} ...${{ point, address, own }} ...${common} />`;
          })}
        </ul>`
      }
      ${
        list.data?.more &&
        html`<button type="button" onClick=${() => setPages(pages + 1)}>
          Show more than ${several(points.length, 'access point')}
        </button>`
      }
    </section>
  `;
}
