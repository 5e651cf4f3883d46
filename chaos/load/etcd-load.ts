import type { Random } from '../../base/random.ts';
import { noLease, isWrite, isAnswered, type Outcome, type Request, type Response } from '../../check/history.ts';
import type { ClusterUnderLoad } from '../cluster/chaos-cluster.ts';
import { pause } from '../waits.ts';
import type { Activity } from './activity.ts';
import { drawRequest, newMemory, type Memory } from './draw-request.ts';
import { methods, responseOf, wireRequest } from '../../check/wire.ts';
import { outcomeOfError } from './outcome-of.ts';
import type { Recorder } from './recorder.ts';
import { StoreClient } from '../cluster/store-client.ts';
import { status } from '@grpc/grpc-js';

export interface LoadContext {
  readonly cluster: ClusterUnderLoad;
  readonly recorder: Recorder;
  readonly activity: Activity;
  readonly random: Random;
}

const callTimeoutMs = 2000;
const pauseAfterFailureMs = 20;
/** How long clients avoid a replica that did not answer. */
const avoidMs = 1000;

function keepAlive(client: StoreClient, message: object): Promise<object> {
  const stream = client.stream<object>('Lease/LeaseKeepAlive');
  let timer: NodeJS.Timeout | undefined;
  return new Promise<object>((resolve, reject) => {
    timer = setTimeout(() => reject(new Error('keep-alive: timed out')), callTimeoutMs);
    stream.on('data', resolve);
    stream.on('status', ({ code, details }) => {
      reject(new Error(code === status.OK ? 'keep-alive: the stream ended' : details));
    });
    stream.write(message);
  }).finally(() => {
    clearTimeout(timer);
    stream.cancel();
  });
}

/** Sends a request once. Never throws. */
export async function perform(client: StoreClient, request: Request): Promise<Outcome> {
  try {
    const message = wireRequest(request);
    const answer =
      request.kind === 'lease-keep-alive'
        ? await keepAlive(client, message)
        : await client.call(methods[request.kind], message, callTimeoutMs);
    return { status: 'ok', response: responseOf(request.kind, answer) };
  } catch (error) {
    return outcomeOfError(error);
  }
}

function remember(memory: Memory, request: Request, response: Response): void {
  memory.revision = Math.max(memory.revision, response.revision);
  if (request.kind === 'lease-grant') memory.lease = request.lease;
  if (response.kind === 'range') {
    for (const kv of response.kvs) if (kv.value !== '') memory.seen.set(kv.key, kv);
  }
  if (response.kind === 'txn')
    for (const step of response.responses) remember(memory, request, { ...step, revision: 0 });
  if (response.kind === 'lease-keep-alive' && response.ttlSeconds <= 0) memory.lease = noLease;
}

/**
 * A client of the etcd API that sends one call after another to its assigned replica, and fails over to the next
 * replica if that one does not respond. Clients are assigned to different replicas, so if none of them gets a response,
 * the whole cluster is down.
 */
export class EtcdLoadClient {
  readonly #context: LoadContext;
  readonly #clients: readonly StoreClient[];
  readonly #memory: Memory;
  readonly #periodMs: number;
  readonly #home: number;
  /** for each replica, the time until which the client avoids it */
  readonly #avoidUntilMs: number[];

  /** `periodMs` is the mean pause between two calls. */
  constructor(context: LoadContext, number: number, periodMs: number) {
    this.#context = context;
    const { cluster } = context;
    this.#clients = cluster.layout.replicas.map((replica) => new StoreClient(cluster.layout, replica));
    this.#memory = newMemory(number);
    this.#home = number % this.#clients.length;
    this.#avoidUntilMs = this.#clients.map(() => 0);
    this.#periodMs = periodMs;
  }

  async run(stopping: AbortSignal): Promise<void> {
    const { random } = this.#context;
    while (!stopping.aborted) {
      const answered = await this.once(drawRequest(random, this.#memory));
      await pause(answered ? this.#periodMs * 2 * random.next() : pauseAfterFailureMs, stopping);
    }
    this.close();
  }

  close(): void {
    for (const client of this.#clients) client.close();
  }

  /**
   * Chooses the client's assigned replica, or the next one that did not fail recently. If all have failed recently,
   * chooses the one whose failure is oldest.
   */
  #choose(): number {
    const nowMs = this.#context.activity.nowMs();
    const order = this.#clients.map((_, i) => (this.#home + i) % this.#clients.length);
    const untilMs = (at: number): number => this.#avoidUntilMs[at]!;
    return order.find((at) => untilMs(at) <= nowMs) ?? order.sort((a, b) => untilMs(a) - untilMs(b))[0]!;
  }

  async once(request: Request): Promise<boolean> {
    const { recorder, activity, cluster } = this.#context;
    const at = this.#choose();
    const client = this.#clients[at]!;
    const startMs = activity.nowMs();
    const finish = recorder.begin(this.#memory.client, client.member, cluster.restartCountOf(client.member), request);
    const outcome = await perform(client, request);
    finish(outcome);
    const answered = isAnswered(outcome);
    activity.add('etcd', startMs, answered, isWrite(request));
    if (outcome.status === 'ok') remember(this.#memory, request, outcome.response);
    if (outcome.status === 'error' && outcome.error === 'lease-not-found') this.#memory.lease = noLease;
    if (outcome.status === 'failed' || outcome.status === 'unknown') {
      activity.error('etcd', outcome.reason ?? '');
      this.#avoidUntilMs[at] = activity.nowMs() + avoidMs;
    }
    return answered;
  }
}
