// The API as this page calls it: signed like the requests of any other client.
import { authorization, encodeQuery, timeText } from './signature.js';

const SERVICE = 'elasticfilesystem';
const EFS = '/2015-02-01';
const OWN = '/openefs/2026-12-01';
const TRIES = 4; // of a request that changes something
const PAGE = 100;

export class ApiError extends Error {
  /** `status` 0: no answer came. */
  constructor(status, code, message, members = {}) {
    super(message);
    Object.assign(this, { status, code, members });
  }
}

// Where the API's own words are meant for programs.
const MESSAGES = {
  UnrecognizedClientException: 'There is no access key with this id, or it is disabled.',
  InvalidSignatureException: 'The secret does not belong to this access key.',
};
const NOT_NOW = 'The cluster does not answer for the moment. This page keeps trying.';
const NO_ANSWER = new ApiError(
  0,
  'NoAnswer',
  'The server does not answer. This page keeps trying.',
);

const pause = (ms) => new Promise((done) => setTimeout(done, ms));

async function errorOf(response) {
  const members = await response.json().catch(() => ({}));
  const code = members.ErrorCode ?? response.headers.get('x-amzn-errortype') ?? '';
  const message = MESSAGES[code] ?? members.Message ?? NOT_NOW;
  return new ApiError(response.status, code, message, members);
}

export class Api {
  #key;
  #region = 'us-east-1'; // any will do, as the server takes the one that was signed
  #clockAheadMs = 0; // of the server's clock

  constructor(key) {
    this.#key = key;
  }

  async #send(method, path, query, body) {
    const headers = {
      host: location.host,
      'x-amz-date': timeText(new Date(Date.now() + this.#clockAheadMs)),
    };
    const request = { method, path, query, headers, body: body ? JSON.stringify(body) : '' };
    const signature = authorization(request, this.#key, this.#region, SERVICE);
    const search = encodeQuery(query);
    return fetch(path + (search && '?' + search), {
      method,
      headers: { 'x-amz-date': headers['x-amz-date'], authorization: signature },
      body: request.body || undefined,
      cache: 'no-store',
      credentials: 'omit',
    }).catch(() => {
      throw NO_ANSWER;
    });
  }

  // A request whose time is too far from the server's is signed again with that one.
  async #ask(method, path, query, body) {
    const response = await this.#send(method, path, query, body);
    if (response.ok) return response.status === 204 ? null : response.json();
    const error = await errorOf(response);
    const aheadMs = Date.parse(response.headers.get('date')) - Date.now();
    const wrongClock =
      error.code === 'InvalidSignatureException' && Math.abs(aheadMs - this.#clockAheadMs) > 60_000;
    if (!wrongClock) throw error;
    this.#clockAheadMs = aheadMs;
    return this.#ask(method, path, query, body);
  }

  /** Changes may be asked for again: each has a token or names what it changes. */
  async #change(method, path, body) {
    for (let attempt = 1; ; ++attempt) {
      try {
        return await this.#ask(method, path, {}, body);
      } catch (error) {
        const passing = error.status === 0 || error.status >= 500;
        if (!passing || attempt === TRIES) throw error;
        await pause(300 * 2 ** attempt);
      }
    }
  }

  // EFS names the place to go on at in one of two ways.
  async #list(path, items, query, pages = Infinity) {
    const [limit, marker, next] =
      path === '/access-points'
        ? ['MaxResults', 'NextToken', 'NextToken']
        : ['MaxItems', 'Marker', 'NextMarker'];
    const all = [];
    let wanted = { ...query, [limit]: PAGE };
    for (let page = 1; ; ++page) {
      const answer = await this.#ask('GET', EFS + path, wanted);
      all.push(...answer[items]);
      if (!answer[next]) return { all, more: false };
      if (page === pages) return { all, more: true };
      wanted = { ...wanted, [marker]: answer[next] };
    }
  }

  caller = () => this.#ask('GET', `${OWN}/caller`, {});
  cluster = () => this.#ask('GET', `${OWN}/cluster`, {});
  frontEnds = () => this.#ask('GET', `${OWN}/front-ends`, {});
  clients = (id) => this.#ask('GET', `${OWN}/clients`, id ? { FileSystemId: id } : {});
  activity = (id) => this.#ask('GET', `${OWN}/activity`, { FileSystemId: id });
  meter = (id) => this.#ask('GET', `${OWN}/file-systems/${id}/meter`, {});

  fileSystems = async () => (await this.#list('/file-systems', 'FileSystems', {})).all;
  fileSystem = async (id) =>
    (await this.#ask('GET', `${EFS}/file-systems`, { FileSystemId: id })).FileSystems[0];
  createFileSystem = (name, token, members) =>
    this.#change('POST', `${EFS}/file-systems`, {
      ...members,
      CreationToken: token,
      Tags: name ? [{ Key: 'Name', Value: name }] : [],
    }).catch((error) => {
      // An earlier attempt has made it, and its answer got lost.
      if (error.code !== 'FileSystemAlreadyExists') throw error;
      return error.members;
    });
  updateFileSystem = (id, members) => this.#change('PUT', `${EFS}/file-systems/${id}`, members);
  putLifecycle = (id, policies) =>
    this.#change('PUT', `${EFS}/file-systems/${id}/lifecycle-configuration`, {
      LifecyclePolicies: policies,
    });
  deleteFileSystem = (id) => this.#change('DELETE', `${EFS}/file-systems/${id}`);

  mountTargets = async (id) => {
    const query = { FileSystemId: id, WithAccessPoints: true, WithEmptySourceGroups: true };
    return (await this.#list('/mount-targets', 'MountTargets', query)).all;
  };
  createMountTarget = (id, subnet) =>
    this.#change('POST', `${EFS}/mount-targets`, { FileSystemId: id, SubnetId: subnet }).catch(
      (error) => {
        if (error.code !== 'MountTargetConflict') throw error;
      },
    );
  deleteMountTarget = (id) =>
    this.#change('DELETE', `${EFS}/mount-targets/${id}`).catch((error) => {
      if (error.code !== 'MountTargetNotFound') throw error;
    });

  /** A file system may have 10,000: as many pages as somebody wants to see. */
  accessPoints = (id, pages) =>
    this.#list('/access-points', 'AccessPoints', { FileSystemId: id }, pages);
  createAccessPoint = (members) => this.#change('POST', `${EFS}/access-points`, members);
  deleteAccessPoint = (id) => this.#change('DELETE', `${EFS}/access-points/${id}`);
}
