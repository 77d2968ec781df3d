// The API as this page calls it: signed like the requests of any other client.
import { authorization, encode, encodeQuery, timeText } from './signature.js';

const SERVICE = 'elasticfilesystem';
const EFS = '/2015-02-01';
const OWN = '/openefs/2026-12-01';
const BACKUP = { service: 'backup' };
const EC2 = { service: 'ec2', fields: { 'content-type': 'application/x-www-form-urlencoded' } };
const METRIC_DATA = {
  service: 'monitoring',
  fields: { 'x-amz-target': 'GraniteServiceVersion20100801.GetMetricData' },
};
const LOOKUP_EVENTS = {
  service: 'cloudtrail',
  fields: { 'x-amz-target': 'CloudTrail_20131101.LookupEvents' },
};
const TRIES = 4; // of a request that changes something
const PAGE = 100;
// A server that hangs keeps its connections open, so only a time limit shows that it is gone.
const READ_MS = 15_000;
const SLOW_MS = 60_000; // for changes and searches
const SEARCH = { limitMs: SLOW_MS };

// CloudTrail and CloudWatch send these with the status 400.
const DENIALS = ['AccessDeniedException', 'InvalidSignatureException', 'UnrecognizedClientException'];

export class ApiError extends Error {
  /** `status` 0: no answer came. */
  constructor(status, code, message, members = {}) {
    super(message);
    Object.assign(this, { status, code, members });
  }

  /** The same request may succeed later. If it was a change, it may have been made. */
  get isPassing() {
    return this.status === 0 || this.status >= 500;
  }

  get isDenial() {
    return this.status === 403 || DENIALS.includes(this.code);
  }
}

// Where the API's own words are meant for programs.
const MESSAGES = {
  UnrecognizedClientException: 'There is no access key with this id, or it is disabled.',
  InvalidSignatureException: 'The secret does not belong to this access key.',
};
const NOT_NOW = 'The cluster does not answer for the moment.';
const MAYBE_MADE = 'The change may have been made. Check that before you try again.';

function noAnswer() {
  throw new ApiError(0, 'NoAnswer', 'The server does not answer.');
}

export const pause = (ms) => new Promise((done) => setTimeout(done, ms));

const isXml = (response) => response.headers.get('content-type')?.startsWith('text/xml');

// EC2's XML as an object. An element whose children are named "item" is a list.
function fromXml(element) {
  const children = [...element.children];
  if (children.length === 0) return element.textContent || undefined;
  if (children[0].localName === 'item') return children.map(fromXml);
  return Object.fromEntries(children.map((child) => [child.localName, fromXml(child)]));
}

async function bodyOf(response) {
  if (response.status === 204 || response.headers.get('content-length') === '0') return null;
  if (response.headers.get('content-type') === 'application/octet-stream') return response.blob();
  if (!isXml(response)) return response.json();
  const xml = new DOMParser().parseFromString(await response.text(), 'text/xml');
  return fromXml(xml.documentElement);
}

async function errorOf(response) {
  const body = (await bodyOf(response).catch(() => null)) ?? {};
  const members = body.Errors?.Error ?? body;
  const code = members.ErrorCode ?? members.Code ?? response.headers.get('x-amzn-errortype') ?? '';
  const message = MESSAGES[code] ?? members.Message ?? members.message ?? NOT_NOW;
  return new ApiError(response.status, code, message, members);
}

/** For `catch`: an error with one of these codes is an expected outcome, and becomes null. */
const nullIf = (...codes) => (error) => {
  if (!codes.includes(error.code)) throw error;
  return null;
};

export class Api {
  #key;
  #region = 'us-east-1'; // any will do, as the server takes the one that was signed
  #clockAheadMs = 0; // of the server's clock

  constructor(key) {
    this.#key = key;
  }

  nowMs = () => Date.now() + this.#clockAheadMs;

  async #send(method, path, query, body = '', { service = SERVICE, fields, limitMs = READ_MS } = {}) {
    const sent = { ...fields, 'x-amz-date': timeText(new Date(this.nowMs())) };
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    const request = { method, path, query, headers: { ...sent, host: location.host }, body: text };
    const signature = authorization(request, this.#key, this.#region, service);
    const search = encodeQuery(query);
    return fetch(path + (search && '?' + search), {
      method,
      headers: { ...sent, authorization: signature },
      body: request.body || undefined,
      cache: 'no-store',
      credentials: 'omit',
      signal: AbortSignal.timeout(limitMs),
    }).catch(noAnswer);
  }

  // A request whose time is too far from the server's is signed again with that one.
  async #ask(...request) {
    const response = await this.#send(...request);
    if (response.ok) return bodyOf(response).catch(noAnswer);
    const error = await errorOf(response);
    const aheadMs = Date.parse(response.headers.get('date')) - Date.now();
    const wrongClock =
      error.code === 'InvalidSignatureException' && Math.abs(aheadMs - this.#clockAheadMs) > 60_000;
    if (!wrongClock) throw error;
    this.#clockAheadMs = aheadMs;
    return this.#ask(...request);
  }

  /** Changes may be asked for again: each has a token or names what it changes. */
  async #change(method, path, body, { query = {}, ...options } = {}) {
    const endMs = performance.now() + SLOW_MS;
    for (let attempt = 1; ; ++attempt) {
      try {
        return await this.#ask(method, path, query, body, { ...options, limitMs: SLOW_MS });
      } catch (error) {
        if (attempt === 1 && !error.isPassing) throw error;
        // An earlier attempt has deleted it, and its answer got lost.
        if (method === 'DELETE' && error.status === 404) return null;
        if (!error.isPassing || attempt === TRIES || performance.now() > endMs) {
          throw new ApiError(error.status, error.code, `${error.message} ${MAYBE_MADE}`, error.members);
        }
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
  activity = (id, ofMinutes) => this.#ask('GET', `${OWN}/activity`, { FileSystemId: id, LastMinutes: ofMinutes });
  ownerUsage = (id, members) => this.#ask('POST', `${OWN}/file-systems/${id}/owner-usage`, {}, members, SEARCH);
  access = (id) => this.#ask('GET', `${OWN}/file-systems/${id}/access`, {});
  putAccess = (id, presets) => this.#change('PUT', `${OWN}/file-systems/${id}/access`, presets);
  putAcls = (id, on) => this.#change('PUT', `${OWN}/file-systems/${id}/acls`, { Acls: on });
  putSourcePorts = (id, ports) =>
    this.#change('PUT', `${OWN}/file-systems/${id}/source-ports`, { SourcePorts: ports });
  meter = (id) => this.#ask('GET', `${OWN}/file-systems/${id}/meter`, {});

  fileSystems = async () => (await this.#list('/file-systems', 'FileSystems', { WithZones: true })).all;
  fileSystem = async (id) =>
    (await this.#ask('GET', `${EFS}/file-systems`, { FileSystemId: id })).FileSystems[0];
  createFileSystem = (name, token, members) =>
    this.#create(`${EFS}/file-systems`, name, token, members);
  copyFileSystem = (source, name, token, members) =>
    this.#create(`${OWN}/file-systems/${source}/copies`, name, token, members);
  #create = (path, name, token, members) =>
    this.#change('POST', path, {
      MountTargets: {},
      ...members,
      BackupByDefault: true,
      UniqueName: true,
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
  putDeletionProtection = (id, on) =>
    this.#change('PUT', `${OWN}/file-systems/${id}/deletion-protection`, { DeletionProtection: on });
  putFileAudit = (id, members) => this.#change('PUT', `${OWN}/file-systems/${id}/file-audit`, members);
  fileEvents = (id, query) => this.#ask('GET', `${OWN}/file-systems/${id}/file-events`, query, '', SEARCH);
  deleteFileSystem = (id, evenIfMounted) =>
    this.#change('DELETE', `${EFS}/file-systems/${id}`, '', {
      query: { WithMountTargets: true, ...(evenIfMounted && { EvenIfMounted: true }) },
    });

  mountTargets = async (id) => {
    const query = { FileSystemId: id, WithAccessPoints: true, WithEmptySourceGroups: true };
    return (await this.#list('/mount-targets', 'MountTargets', query)).all;
  };
  createMountTarget = (members) =>
    this.#change('POST', `${EFS}/mount-targets`, members).catch(nullIf('MountTargetConflict'));
  deleteMountTarget = (id) =>
    this.#change('DELETE', `${EFS}/mount-targets/${id}`).catch(nullIf('MountTargetNotFound'));

  /** A file system may have 10,000: as many pages as somebody wants to see. */
  accessPoints = (id, pages) =>
    this.#list('/access-points', 'AccessPoints', { FileSystemId: id }, pages);
  createAccessPoint = (members) =>
    this.#change('POST', `${EFS}/access-points`, members).catch(nullIf('AccessPointAlreadyExists'));
  deleteAccessPoint = (id) =>
    this.#change('DELETE', `${EFS}/access-points/${id}`, '', { query: { WithMountTargets: true } }).catch(
      nullIf('AccessPointNotFound'),
    );

  metricData = (members) => this.#ask('POST', '/', {}, members, METRIC_DATA);
  auditEvents = (members) => this.#ask('POST', '/', {}, members, { ...LOOKUP_EVENTS, ...SEARCH });

  policy = (id) =>
    this.#ask('GET', `${EFS}/file-systems/${id}/policy`, {}).catch(nullIf('PolicyNotFound'));
  putPolicy = (id, text) =>
    this.#change('PUT', `${EFS}/file-systems/${id}/policy`, { Policy: text });
  deletePolicy = (id) => this.#change('DELETE', `${EFS}/file-systems/${id}/policy`);

  tag = (id, tag, keepsExisting = false) =>
    this.#change('POST', `${EFS}/resource-tags/${id}`, { Tags: [tag], UniqueName: true, KeepExisting: keepsExisting });
  untag = (id, key) =>
    this.#change('DELETE', `${EFS}/resource-tags/${id}`, '', { query: { tagKeys: key } });

  #ec2Change = (action, members) =>
    this.#change('POST', '/', encodeQuery({ Action: action, ...members }), EC2);
  createGroup = (name) =>
    this.#ec2Change('CreateSecurityGroup', { GroupName: name, GroupDescription: name });
  deleteGroup = (id) => this.#ec2Change('DeleteSecurityGroup', { GroupId: id });
  addRule = (members) => this.#ec2Change('AuthorizeSecurityGroupIngress', members);
  removeRule = (group, id) =>
    this.#ec2Change('RevokeSecurityGroupIngress', { GroupId: group, 'SecurityGroupRuleId.1': id });
  groups = () => this.#ec2List('DescribeSecurityGroups', 'securityGroupInfo');
  rules = () => this.#ec2List('DescribeSecurityGroupRules', 'securityGroupRuleSet');
  async #ec2List(action, items) {
    const all = [];
    for (let next = {}; next; ) {
      const answer = await this.#ask('POST', '/', {}, encodeQuery({ Action: action, ...next }), EC2);
      all.push(...(answer[items] ?? []));
      next = answer.nextToken && { NextToken: answer.nextToken };
    }
    return all;
  }
  groupsOfTarget = (id) => this.#ask('GET', `${EFS}/mount-targets/${id}/security-groups`, {});
  setGroupsOfTarget = (id, groups) =>
    this.#change('PUT', `${EFS}/mount-targets/${id}/security-groups`, { SecurityGroups: groups });
  groupMembers = async (id) =>
    (await this.#ask('GET', `${OWN}/security-groups/${id}/members`, {})).Members;
  setGroupMembers = (id, members) =>
    this.#change('PUT', `${OWN}/security-groups/${id}/members`, { Members: members });

  snapshots = (id) => this.#ask('GET', `${OWN}/file-systems/${id}/snapshots`, {});
  createSnapshot = (id, members) =>
    this.#change('POST', `${OWN}/file-systems/${id}/snapshots`, members);
  deleteSnapshot = (id, snapshot) =>
    this.#change('DELETE', `${OWN}/file-systems/${id}/snapshots/${snapshot}`);
  snapshotPolicy = (id) => this.#ask('GET', `${OWN}/file-systems/${id}/snapshot-policy`, {});
  putSnapshotPolicy = (id, members) =>
    this.#change('PUT', `${OWN}/file-systems/${id}/snapshot-policy`, members);
  snapshotRestore = (id) =>
    this.#ask('GET', `${OWN}/file-systems/${id}/restore`, {}).catch(nullIf('RestoreNotFound'));
  restoreSnapshot = (id, members) =>
    this.#change('POST', `${OWN}/file-systems/${id}/restore`, members);

  async #backupList(path, items) {
    const all = [];
    for (let next = {}; next; ) {
      const answer = await this.#ask('GET', path, next, '', BACKUP);
      all.push(...answer[items]);
      next = answer.NextToken && { nextToken: answer.NextToken };
    }
    return all;
  }
  protectedResources = () => this.#backupList('/resources', 'Results');
  recoveryPoints = (arn) =>
    this.#backupList(`/resources/${encode(arn)}/recovery-points`, 'RecoveryPoints');
  recoveryPointFiles = (members) =>
    this.#ask('POST', `${OWN}/recovery-point-files`, {}, members, { ...BACKUP, ...SEARCH });
  recoveryPointFile = (members) =>
    this.#ask('POST', `${OWN}/recovery-point-file`, {}, members, { ...BACKUP, ...SEARCH });
  backupSchedule = () => this.#ask('GET', `${OWN}/backup-schedule`, {}, '', BACKUP);
  putBackupSchedule = (members) => this.#change('PUT', `${OWN}/backup-schedule`, members, BACKUP);
  // The newest of the account.
  backupJobs = async () => (await this.#ask('GET', '/backup-jobs', {}, '', BACKUP)).BackupJobs;
  restoreJobs = async () => (await this.#ask('GET', '/restore-jobs', {}, '', BACKUP)).RestoreJobs;
  startBackup = (members) => this.#change('PUT', '/backup-jobs', members, BACKUP);
  startRestore = (members) => this.#change('PUT', '/restore-jobs', members, BACKUP);
  deleteRecoveryPoint({ BackupVaultName: vault, RecoveryPointArn: arn }) {
    const path = `/backup-vaults/${encode(vault)}/recovery-points/${encode(arn)}`;
    return this.#change('DELETE', path, '', BACKUP);
  }
  async hasDailyBackups(id) {
    const path = `${EFS}/file-systems/${id}/backup-policy`;
    const answer = await this.#ask('GET', path, {}).catch(nullIf('PolicyNotFound'));
    return answer?.BackupPolicy.Status === 'ENABLED';
  }
  setDailyBackups = (id, on) =>
    this.#change('PUT', `${EFS}/file-systems/${id}/backup-policy`, {
      BackupPolicy: { Status: on ? 'ENABLED' : 'DISABLED' },
    });

  replication = (id) =>
    this.#ask('GET', `${EFS}/file-systems/replication-configurations`, { FileSystemId: id }).then(
      (answer) => answer.Replications[0],
      nullIf('ReplicationNotFound'),
    );
  createReplication = (id, destination) =>
    this.#change('POST', `${EFS}/file-systems/${id}/replication-configuration`, {
      Destinations: [destination],
    });
  deleteReplication = (id, localOnly) =>
    this.#change('DELETE', `${EFS}/file-systems/${id}/replication-configuration`, '', {
      query: localOnly ? { deletionMode: 'LOCAL_CONFIGURATION_ONLY' } : {},
    });
  resumeReplication = (id) => this.#change('POST', `${OWN}/file-systems/${id}/resume-replication`);
  setOverwriteProtection = (id, on) =>
    this.#change('PUT', `${EFS}/file-systems/${id}/protection`, {
      ReplicationOverwriteProtection: on ? 'ENABLED' : 'DISABLED',
    });

  locks = (id, query) => this.#ask('GET', `${OWN}/file-systems/${id}/locks`, query, '', SEARCH);
  nfsClients = (id, query) => this.#ask('GET', `${OWN}/file-systems/${id}/nfs-clients`, query);
  evictClient = (id, client) =>
    this.#change('DELETE', `${OWN}/file-systems/${id}/nfs-clients/${client}`).catch(
      nullIf('ClientNotFound'),
    );

  quotas = (id, query) => this.#ask('GET', `${OWN}/file-systems/${id}/quotas`, query, '', SEARCH);
  /** Null if `subject` has none, or does not exist. */
  quota = (id, subject) =>
    this.quotas(id, subject).then(
      (answer) => answer.Quotas[0],
      nullIf('QuotaNotFound', 'DirectoryNotFound', 'AccessPointNotFound'),
    );
  putQuota = (id, members) => this.#change('PUT', `${OWN}/file-systems/${id}/quotas`, members);
  deleteQuota = (id, quota) =>
    this.#change('DELETE', `${OWN}/file-systems/${id}/quotas`, '', { query: { QuotaId: quota } });
  putDefaultQuota = (id, members) =>
    this.#change('PUT', `${OWN}/file-systems/${id}/default-quotas`, { ...members, KeepKind: true });
  deleteDefaultQuota = (id, directory) =>
    this.#change('DELETE', `${OWN}/file-systems/${id}/default-quotas`, '', {
      query: { Directory: directory },
    });
}
