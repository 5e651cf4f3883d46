import { sleep, systemClock } from '../../base/clock.ts';
import { silentLog, type Log } from '../../base/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { GrpcClient } from '../../wire/grpc/frames/grpc-client.ts';
import { pemTls } from '../../wire/grpc/tls.ts';
import type { ClientPem } from '../../base/crypto/client-pem.ts';
import { backoffMs } from '../../base/time/backoff-ms.ts';
import {
  EtcdError,
  type EtcdClient,
  type EtcdErrorKind,
  type GuardedWrite,
  type GuardedWriteResult,
  type MemberStatus,
  type RangeRequest,
  type RangeResponse,
  type StoreWatch,
  type WatchObserver,
} from './etcd-client.ts';
import type { TunnelTarget } from '../egress/tunnel.ts';
import { TunnelStream } from '../egress/tunnel-stream.ts';
import type { ConnectProxy } from '../egress/egress-selector.ts';
import { EtcdEndpoints } from './etcd-endpoints.ts';
import {
  compactionRequest,
  failureOf,
  grantRequest,
  grantResponse,
  keepAliveRequest,
  keepAliveResponse,
  keyBytes,
  keyValueOf,
  rangeRequest,
  rangeResponse,
  revokeRequest,
  txnResponse,
} from './etcd-messages.ts';
import { progressIsOrderedIn } from './etcd-version.ts';
import type { EtcdTransport } from './etcd-transport.ts';
import { encodeWrite } from './etcd-transaction.ts';
import { EtcdWatch } from './etcd-watch.ts';
import { HistoryCheck } from './history-check.ts';
import { isKine, isKineError, kineRefusal } from './kine.ts';

export interface GrpcEtcdClientOptions {
  /** the members' URLs, such as `http://127.0.0.1:2379`; the member in this API server's replica comes first */
  readonly servers: readonly string[];
  /** returns the current URLs of the members; set only if the membership can change */
  readonly current?: (() => readonly string[]) | undefined;
  readonly tls?: ClientPem;
  /** the transport to the first of `servers`, if it runs in this process */
  readonly ownMember?: () => EtcdTransport;
  /** an HTTP proxy for the connections to all other members */
  readonly proxy?: ConnectProxy;
  readonly log?: Log;
  /** if true, checks that the store still has the writes that we have seen. If it has lost any, all calls fail */
  readonly checksHistory?: boolean;
}

const etcdPort = '2379';
/** the total timeout of a call, including all retries and failovers */
const callTimeoutMs = 10_000;
/** A member that is cut off from its leader blocks a call for seconds, so we try another member after this time. */
const attemptTimeoutMs = 2_500;
const retryDelayMs = 50;
const retryDelayMaxMs = 400;

const methods = {
  range: '/etcdserverpb.KV/Range',
  txn: '/etcdserverpb.KV/Txn',
  compact: '/etcdserverpb.KV/Compact',
  grant: '/etcdserverpb.Lease/LeaseGrant',
  revoke: '/etcdserverpb.Lease/LeaseRevoke',
  keepAlive: '/etcdserverpb.Lease/LeaseKeepAlive',
};

const wentBack = (revision: number): string =>
  `the store went back in time: it lost writes up to revision ${revision}. ` +
  'Restart all API servers, controllers and nodes, because they remember the lost objects';

/** Adds `http://` and the default port to a URL that lacks them, because `--etcd-servers` may omit both. */
export function memberUrl(text: string): string {
  const url = new URL(text.includes('://') ? text : `http://${text}`);
  // `url.port` is also empty for the scheme's default port, such as 443
  if (url.port === '' && !/:\d+\/?$/.test(text)) url.port = etcdPort;
  return url.origin;
}

/** An EtcdClient for a store with several members. */
export class GrpcEtcdClient implements EtcdClient {
  readonly #endpoints: EtcdEndpoints;
  readonly #log: Log;
  readonly #watches = new Set<EtcdWatch>();
  readonly #history: HistoryCheck | undefined;
  /** set if the store has lost writes or is kine. All later calls fail with this error */
  #unusable: EtcdError | undefined;
  #closed = false;

  constructor(options: GrpcEtcdClientOptions) {
    this.#log = options.log ?? silentLog;
    const { servers, ownMember, proxy } = options;
    const tls = pemTls(options.tls ?? {});
    const dial = proxy && ((place: TunnelTarget) => new TunnelStream(proxy, place));
    const connect = (url: string): EtcdTransport =>
      url === servers[0] && ownMember !== undefined ? ownMember() : new GrpcClient(memberUrl(url), tls, dial);
    this.#endpoints = new EtcdEndpoints(servers, connect, this.#log, options.current);
    const onLoss = (revision: number): void => void this.#giveUp(wentBack(revision));
    if (options.checksHistory === true) this.#history = new HistoryCheck((request) => this.#range(request), onLoss);
  }

  /** True if the store is kine (etcd's API on SQL). Does not retry, so an unavailable store causes no delay. */
  isKine(): Promise<boolean> {
    return isKine(this.#endpoints.pick(), attemptTimeoutMs);
  }

  async range(request: RangeRequest): Promise<RangeResponse> {
    const known = request.serializable === true ? 0 : (this.#history?.revision ?? 0);
    const answer = await this.#range(request);
    this.#checkRevision(request.key, answer.revision, known, 'unavailable');
    return answer;
  }

  /** Throws if a response has a lower revision than the newest one that we had seen before the call. */
  #checkRevision(key: string, revision: number, known: number, kind: EtcdErrorKind): void {
    this.#history?.saw(revision);
    if (revision >= known) return;
    this.#history?.start(key);
    throw new EtcdError(kind, `the store answered at revision ${revision}, after it had reached ${known}`);
  }

  #giveUp(why: string): EtcdError {
    if (this.#unusable !== undefined) return this.#unusable;
    this.#unusable = new EtcdError('unusable', why);
    this.#log.error({}, why);
    for (const watch of this.#watches) watch.fail(this.#unusable);
    return this.#unusable;
  }

  async #range(request: RangeRequest): Promise<RangeResponse> {
    const { key, rangeEnd, ...rest } = request;
    const bytes = rangeRequest.encode({
      ...rest,
      key: keyBytes(key),
      rangeEnd: rangeEnd === undefined ? undefined : keyBytes(rangeEnd),
    });
    const answer = rangeResponse.decode(await this.#call(methods.range, bytes, true));
    return {
      revision: answer.header?.revision ?? 0,
      kvs: answer.kvs.map(keyValueOf),
      count: answer.count,
      more: answer.more,
    };
  }

  async write(request: GuardedWrite): Promise<GuardedWriteResult> {
    const bytes = encodeWrite(request);
    const known = this.#history?.revision ?? 0;
    const answer = txnResponse.decode(await this.#call(methods.txn, bytes, false));
    const current = answer.succeeded
      ? []
      : answer.responses.map(({ responseRange }) => responseRange?.kvs[0] && keyValueOf(responseRange.kvs[0]));
    const revision = answer.header?.revision ?? 0;
    const [first] = request.operations;
    const put = first !== undefined && 'put' in first ? first.put : undefined;
    this.#checkRevision(put?.key ?? request.guards[0]?.key ?? '/', revision, known, 'unknown-outcome');
    if (answer.succeeded && put !== undefined) this.#history?.saw(revision, { modRevision: revision, ...put });
    return { succeeded: answer.succeeded, revision, current };
  }

  watch(prefix: string, startRevision: number, observer: WatchObserver): StoreWatch {
    const tracking: WatchObserver = {
      events: (events, revision) => {
        this.#history?.saw(revision, events.findLast(({ type }) => type === 'put')?.kv);
        observer.events(events, revision);
      },
      progress: (revision) => observer.progress(revision),
      closed: (error) => observer.closed(error),
    };
    const onLost = (): void => this.#history?.start(prefix);
    const watch = new EtcdWatch(this.#endpoints, { prefix, startRevision, observer: tracking, log: this.#log, onLost });
    this.#watches.add(watch);
    return {
      requestProgress: () => watch.requestProgress(),
      cancel: () => {
        this.#watches.delete(watch);
        watch.cancel();
      },
    };
  }

  /** Retries if the response is lost. That may grant a second lease, which is harmless because it expires. */
  async leaseGrant(ttlSeconds: number): Promise<string> {
    const bytes = grantRequest.encode({ TTL: ttlSeconds });
    return String(grantResponse.decode(await this.#call(methods.grant, bytes, true)).ID);
  }

  async leaseRevoke(lease: string): Promise<void> {
    await this.#call(methods.revoke, revokeRequest.encode({ ID: BigInt(lease) }), true);
  }

  leaseKeepAlive(lease: string): Promise<number> {
    const channel = this.#endpoints.pick();
    return new Promise((resolve, reject) => {
      const stream = channel.stream(
        methods.keepAlive,
        {},
        {
          message: (bytes) => {
            cancelTimer();
            resolve(keepAliveResponse.decode(bytes).TTL);
            stream.end();
          },
          ended: (error) => fail(error?.message ?? 'lease keep-alive: stream ended'),
        },
      );
      const fail = (why: string): void => {
        cancelTimer();
        reject(new EtcdError('unavailable', why));
        stream.cancel();
      };
      const cancelTimer = systemClock.after(attemptTimeoutMs, () => {
        this.#endpoints.avoid(channel);
        fail('lease keep-alive: no answer in time');
      });
      stream.write(keepAliveRequest.encode({ ID: BigInt(lease) }));
    });
  }

  async compact(revision: number): Promise<void> {
    try {
      await this.#call(methods.compact, compactionRequest.encode({ revision }), true);
    } catch (error) {
      if (!(error instanceof EtcdError) || error.kind !== 'compacted') throw error;
    }
  }

  async status(): Promise<MemberStatus> {
    if (this.#unusable !== undefined) throw this.#unusable;
    const channel = this.#endpoints.pick();
    if (!(await channel.ping())) throw new EtcdError('unavailable', `store member ${channel.url} does not answer`);
    return { version: channel.version, leader: String(channel.leader) };
  }

  async progressIsOrdered(): Promise<boolean> {
    const channel = this.#endpoints.pick();
    if (channel.version === '') await channel.ping();
    return progressIsOrderedIn(channel.version);
  }

  async close(): Promise<void> {
    this.#closed = true;
    for (const watch of this.#watches) watch.cancel();
    this.#watches.clear();
    this.#endpoints.close();
  }

  /** Makes a unary call, with retries and failover. After a lost response, only a `repeatable` call is sent again. */
  async #call(path: string, request: Uint8Array, repeatable: boolean): Promise<Uint8Array> {
    const deadlineMs = systemClock.monotonicMs() + callTimeoutMs;
    for (let tries = 1; ; tries++) {
      if (this.#closed) throw new EtcdError('closed', 'the connection to the store is closed');
      if (this.#unusable !== undefined) throw this.#unusable;
      const channel = this.#endpoints.pick();
      const leftMs = deadlineMs - systemClock.monotonicMs();
      // with only one member, a read gets all the time left: a retry would just restart the transfer of a large page
      const limitMs = path === methods.range && this.#endpoints.hasNoChoice ? leftMs : attemptTimeoutMs;
      try {
        return await channel.unary(path, request, Math.max(1, Math.min(limitMs, leftMs)));
      } catch (error) {
        if (isKineError(error)) throw this.#giveUp(kineRefusal);
        const failure = failureOf(error);
        if (failure instanceof EtcdError) throw failure;
        this.#endpoints.avoid(channel);
        const why = messageOf(error);
        if (failure === 'lost' && !repeatable) throw new EtcdError('unknown-outcome', why, { cause: error });
        const delayMs = backoffMs(tries, retryDelayMs, retryDelayMaxMs);
        if (systemClock.monotonicMs() + delayMs >= deadlineMs) {
          throw new EtcdError('unavailable', why, { cause: error });
        }
        await sleep(delayMs);
      }
    }
  }
}
