import { systemClock } from '../../base/clock.ts';
import { startTimeout } from '../../base/time/timeout.ts';
import { etcdCoreProto } from '../../wire/proto/etcd.ts';
import { loadProto } from '../../wire/proto/load.ts';
import { isCallFailure, type EtcdStream, type EtcdTransport, type StreamListener } from './etcd-transport.ts';
import { TransferAwareCalls } from './transfer-aware-calls.ts';

export const etcdWire = loadProto(etcdCoreProto);

/** A ping fails if the member sends no bytes at all for this long. */
const pingTimeoutMs = 1_000;
/** the ping timeout is extended up to this limit while bytes arrive or this process gets little CPU time */
const pingTimeoutMsMax = 30_000;
/**
 * The etcd version that we assume if a member answers the Status call with PermissionDenied. This is the oldest release
 * that restricts Status to the root user.
 */
const versionWithoutStatus = '3.5.28';
/**
 * A placeholder for the leader's id if the member denies us the Status call. We then assume that there is a leader. If
 * there is none, calls fail and are retried on another member anyway.
 */
const unknownLeader = -1n;

interface StatusMessage {
  version: string;
  leader: bigint;
  isLearner: boolean;
}
const statusMethod = '/etcdserverpb.Maintenance/Status';
const statusRequest = etcdWire.codec('etcdserverpb.StatusRequest');
const statusResponse = etcdWire.codec<StatusMessage>('etcdserverpb.StatusResponse');

/** The connection to one member. If `pingOrReset` finds the member dead, all running calls end at once. */
export class EtcdChannel {
  readonly url: string;
  /** '' until the first answer to a ping */
  version = '';
  leader = 0n;
  readonly #connect: () => EtcdTransport;
  /** created with the first call, because most members are never used */
  #transport: EtcdTransport | undefined;
  /** extends the timeouts of calls while bytes arrive; undefined for a member in this process */
  #patient: TransferAwareCalls | undefined;
  #pinging: Promise<boolean> | undefined;
  /** the number of running unary calls */
  #unaryCalls = 0;

  constructor(url: string, connect: () => EtcdTransport) {
    this.url = url;
    this.#connect = connect;
  }

  get isConnected(): boolean {
    return this.#transport !== undefined;
  }

  get isRemote(): boolean {
    return this.#patient !== undefined;
  }

  unary(path: string, request: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    this.#unaryCalls++;
    const transport = this.#connected();
    return (this.#patient ?? transport).unary(path, request, timeoutMs).finally(() => this.#unaryCalls--);
  }

  stream(path: string, metadata: Record<string, string>, listener: StreamListener): EtcdStream {
    return this.#connected().stream(path, metadata, listener);
  }

  /** True if the member answers in time. Concurrent callers share a call. */
  ping(): Promise<boolean> {
    this.#pinging ??= this.#ping().finally(() => (this.#pinging = undefined));
    return this.#pinging;
  }

  /** Like `ping`, but a failure resets the connection, unless the connection was replaced during the ping. */
  async pingOrReset(): Promise<boolean> {
    const asked = this.#connected();
    const alive = await this.ping();
    if (!alive && this.#transport === asked) this.reset();
    return alive;
  }

  async #ping(): Promise<boolean> {
    let cancel = (): void => {};
    try {
      const answer = this.unary(statusMethod, statusRequest.encode({}), pingTimeoutMsMax);
      // Wait one event loop turn before starting a timer.
      // A member in this process responds within that turn, and even a cancelled timer would wake an idle process.
      const turn = new Promise<undefined>((resolve) => systemClock.soon(() => resolve(undefined)));
      let bytes = await Promise.race([answer, turn]);
      // keep waiting while bytes arrive, because on a slow link the response may be queued behind other data
      let receivedBefore = -1;
      while (bytes === undefined && receivedBefore !== (this.#transport?.receivedBytes ?? 0)) {
        receivedBefore = this.#transport?.receivedBytes ?? 0;
        const late = new Promise<undefined>(
          (resolve) => (cancel = startTimeout(pingTimeoutMs, () => resolve(undefined))),
        );
        bytes = await Promise.race([answer, late]);
      }
      if (bytes === undefined) return false;
      const status = statusResponse.decode(bytes);
      this.version = status.version;
      // a learner forwards no requests, so treat it as a member without a leader
      this.leader = status.isLearner ? 0n : status.leader;
      return true;
    } catch (error) {
      if (!isCallFailure(error) || !error.message.includes('permission denied')) return false;
      this.version = versionWithoutStatus;
      this.leader = unknownLeader;
      return true;
    } finally {
      cancel();
    }
  }

  /** Closes the connection unless a unary call is running. Watches then reopen on the client's current member. */
  leave(): void {
    if (this.#unaryCalls === 0) this.reset();
  }

  /** Closes the connection, which ends all running calls. The next call reconnects. */
  reset(): void {
    const old = this.#transport;
    this.#transport = undefined;
    this.leader = 0n;
    old?.close();
  }

  close(): void {
    this.#transport?.close();
  }

  #connected(): EtcdTransport {
    if (this.#transport !== undefined) return this.#transport;
    const transport = this.#connect();
    this.#patient = transport.receivedBytes === undefined ? undefined : new TransferAwareCalls(transport);
    return (this.#transport = transport);
  }
}
