import { statSync } from 'node:fs';
import { systemClock } from '../../base/clock.ts';
import { linkedAbort } from '../../base/abort.ts';
import { certificateOf } from '../../base/crypto/key-pair.ts';
import { GrpcClient } from '../../wire/grpc/frames/grpc-client.ts';
import { GrpcError, grpcCode } from '../../wire/grpc/server.ts';
import { pemTls } from '../../wire/grpc/tls.ts';
import type { SnapshotResponse, StatusResponse } from '../../wire/proto/etcd-types.ts';
import { callEtcd, streamFromEtcd } from '../../store/etcd/client/call-etcd.ts';
import { etcdError } from '../../store/etcd/state-machine/errors.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { type Layout, allReplicas, findState, loadState, requireOwnStore } from '../../cluster/files.ts';
import { isKnownToBe, readPkiFile, refuseOtherCluster, refuseWorker, readPair } from '../../cluster/cluster.ts';
import { readPem } from '../flags/read-pem.ts';

/** The address and credentials for a store's client port. */
export interface StoreAddress {
  /** `http://h:1`, `https://h:1`, or `h:1` */
  readonly endpoints: readonly string[];
  /** the certificates and key, as PEM. An endpoint without a scheme uses TLS if `ca` or `cert` is present */
  readonly tls: { readonly ca?: string; readonly cert?: string; readonly key?: string };
  /** the user, if the store has authentication enabled */
  readonly user?: { readonly name: string; readonly password: string };
  /** true if the endpoints are the replicas of a local cluster that `kuorum up` created */
  readonly isLocal?: boolean;
  /** reads the current certificates, and a local cluster's current replicas; throws if that cluster is gone */
  readonly latest?: () => StoreAddress;
}

export interface StoreOptions {
  readonly endpoints?: string;
  readonly cacert?: string;
  readonly cert?: string;
  readonly key?: string;
  /** `name` or `name:password` */
  readonly user?: string;
  readonly password?: string;
  readonly dataDir?: string;
  readonly file?: string;
}

const defaultEndpoint = 'http://127.0.0.1:2379';
const callTimeoutMs = 10_000;
/** A snapshot download is aborted after this long without data, because the member may be paused or cut off. */
const silenceMsMax = 30_000;

function userOf({ user, password }: StoreOptions): StoreAddress['user'] {
  if (user === undefined && password !== undefined) throw new UserError('--password needs --user');
  if (user === undefined) return undefined;
  const colon = user.indexOf(':');
  if (password !== undefined) return { name: user, password };
  if (colon < 0) throw new UserError('--user needs a password: --user name:password, or --password');
  return { name: user.slice(0, colon), password: user.slice(colon + 1) };
}

function localAddress(layout: Layout, given: StoreAddress['tls'], user: StoreAddress['user']): StoreAddress {
  requireOwnStore(layout.config, 'a backup or recording', 'Use `etcdctl snapshot save`');
  refuseWorker(layout);
  refuseOtherCluster(layout);
  const ca = given.ca ?? readPkiFile(layout.pkiDir, 'etcd-ca.crt');
  const tls = { ...(given.cert === undefined ? readPair(layout.pkiDir, 'apiserver-etcd-client') : given), ca };
  const latest = (): StoreAddress => localAddress(loadState(layout.dataDir), given, user);
  // try paused replicas last: they accept connections, so a call to them ends only with its timeout
  const rank = (name: string): number => Number(isKnownToBe(layout, name, 'paused'));
  const replicas = allReplicas(layout).toSorted((a, b) => rank(a.name) - rank(b.name));
  return { endpoints: replicas.map(({ clientUrl }) => clientUrl), tls, user, isLocal: true, latest };
}

/** False for a deleted file, and for a pipe, which can be read only once. */
const canReread = (path?: string): boolean =>
  path === undefined || statSync(path, { throwIfNoEntry: false })?.isFile() === true;

/**
 * Returns the address from `--endpoints`. Without that flag, returns the address and certificates of the cluster in
 * `dataDir`, or etcd's default address if there is no such cluster and no flag has named one.
 */
export function storeAddress(options: StoreOptions, dataDir: string): StoreAddress {
  const { endpoints, cacert, cert, key } = options;
  const user = userOf(options);
  const pem = (flag: string, path?: string) => (path === undefined ? undefined : readPem(flag, path));
  const given = { ca: pem('cacert', cacert), cert: pem('cert', cert), key: pem('key', key) };
  if ((cert === undefined) !== (key === undefined)) throw new UserError('--cert and --key must be used together');
  if (endpoints !== undefined) {
    const named = endpoints
      .split(',')
      .map((endpoint) => endpoint.trim().replace(/^https?:/i, (scheme) => scheme.toLowerCase()))
      .filter((endpoint) => endpoint !== '');
    if (named.length === 0) throw new UserError('--endpoints is empty; name at least one client URL');
    const address = { endpoints: named, tls: given, user };
    return {
      ...address,
      latest: () => ([cacert, cert, key].every(canReread) ? storeAddress(options, dataDir) : address),
    };
  }
  const isNamed = options.dataDir !== undefined || options.file !== undefined;
  const layout = isNamed ? loadState(dataDir) : findState(dataDir);
  if (layout === undefined) return { endpoints: [defaultEndpoint], tls: given, user };
  return localAddress(layout, given, user);
}

/** Throws if `--cert` and `--key` do not match. Returns a warning if an ignored setting may name another store. */
export function checkAddress(
  { endpoints, tls }: StoreAddress,
  options: StoreOptions,
  environment: NodeJS.ProcessEnv,
): string | undefined {
  const { cert = '', key = '' } = tls;
  if (options.cert !== undefined && certificateOf({ cert, key }) === undefined)
    throw new UserError(
      `--cert ${options.cert} and --key ${options.key} must be a certificate and its own key, in PEM format`,
    );
  if (options.endpoints !== undefined && (options.dataDir ?? options.file) !== undefined)
    return "--data-dir and -f have no effect with --endpoints. For the store's certificates, use --cacert, --cert and --key";
  const ignored = environment['ETCDCTL_ENDPOINTS'];
  if (!ignored || options.endpoints !== undefined) return undefined;
  if (ignored.split(',').some((endpoint) => endpoints.includes(urlOf(endpoint, tls)))) return undefined;
  return `ETCDCTL_ENDPOINTS has no effect: this command calls ${endpoints[0]}. For another store, use --endpoints`;
}

/** Adds a scheme to an endpoint such as `h:1`. With certificates, it also turns `unix:` into `unixs:`. */
export function urlOf(endpoint: string, { ca, cert }: StoreAddress['tls']): string {
  const isSecure = (ca ?? cert) !== undefined;
  if (/^https?:/.test(endpoint)) return endpoint;
  if (/^unixs?:/.test(endpoint)) return isSecure ? endpoint.replace(/^unix:/, 'unixs:') : endpoint;
  return `${isSecure ? 'https' : 'http'}://${endpoint}`;
}

/** Converts the error of a failed call to a readable message. */
export function callError(endpoint: string, error: unknown): UserError {
  const text = messageOf(error);
  const code = error instanceof GrpcError ? error.code : undefined;
  if (code === grpcCode.unavailable && !text.startsWith('etcdserver:')) {
    return new UserError(`${endpoint} cannot be reached: ${text}`, 1, { cause: error });
  }
  if (code === grpcCode.deadlineExceeded) return new UserError(`${endpoint} did not answer in time`);
  return new UserError(`${endpoint}: ${text}`, 1, { cause: error });
}

/** A connection to one member's client port. */
export class StoreConnection {
  readonly #client: GrpcClient;
  readonly #user: StoreAddress['user'];
  /** the user's token */
  #metadata: Readonly<Record<string, string>> = {};

  constructor(endpoint: string, { tls, user }: StoreAddress) {
    this.#client = new GrpcClient(urlOf(endpoint, tls), pemTls(tls));
    this.#user = user;
  }

  /** If a user is configured, logs in and keeps the token for later calls. */
  async authenticate(): Promise<void> {
    if (this.#user === undefined) return;
    try {
      const { token } = await callEtcd<{ token: string }>(this.#client, 'Auth/Authenticate', this.#user, callTimeoutMs);
      this.#metadata = { token };
    } catch (error) {
      // like etcdctl, continue without a token while the store has authentication disabled
      if (messageOf(error) !== etcdError('auth-not-enabled').message) throw error;
    }
  }

  /**
   * Resolves only if there is a leader, this member has all writes that were acknowledged before the call, and no alarm
   * says that its data may be wrong.
   */
  async confirmUpToDate(): Promise<void> {
    const call = <Answer>(method: string, request: object): Promise<Answer> =>
      callEtcd(this.#client, method, request, callTimeoutMs, { ...this.#metadata, hasleader: 'true' });
    await call('KV/Range', { key: new Uint8Array(1), limit: 1, keysOnly: true });
    const { header, errors } = await call<StatusResponse>('Maintenance/Status', {});
    // an alarm without a member ID means that no majority agrees on the data
    const namesThisMember = new RegExp(`^(memberID:(0|${header?.memberId}) +)?alarm:CORRUPT`);
    if (errors.some((error) => namesThisMember.test(error)))
      throw new Error(
        "the alarm CORRUPT says that this member's data may be wrong. `kuorum snapshot save` saves it anyway",
      );
  }

  /** Yields the stream of Maintenance.Snapshot. A slow reader applies backpressure to the member. */
  async *snapshot(signal: AbortSignal): AsyncGenerator<SnapshotResponse, void, undefined> {
    const { controller: over, unlink } = linkedAbort([signal]);
    const onSilence = (): void => over.abort(new Error(`no data received for ${silenceMsMax / 1000} s`));
    let stopWaiting = systemClock.after(silenceMsMax, onSilence);
    const options = { metadata: this.#metadata, signal: over.signal };
    try {
      for await (const message of streamFromEtcd<SnapshotResponse>(this.#client, 'Maintenance/Snapshot', {}, options)) {
        stopWaiting();
        yield message;
        stopWaiting = systemClock.after(silenceMsMax, onSilence);
      }
      over.signal.throwIfAborted();
    } finally {
      stopWaiting();
      unlink();
    }
  }

  close(): void {
    this.#client.close();
  }
}
