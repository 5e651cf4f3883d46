import { sleep } from '../../base/clock.ts';
import type { Random } from '../../base/random.ts';
import type { Watch, WatchRequest } from '../../check/history.ts';
import { prefix, prefixEnd, drawKey } from './draw-request.ts';
import type { LoadContext } from './etcd-load.ts';
import { StoreClient } from '../cluster/store-client.ts';
import { openWatch, type OpenWatch } from './watch-stream.ts';

const openMs: readonly [number, number] = [1500, 10_000];
const reopenAfterMs = 100;
/** How long a watch waits for a progress notification before it closes. The checker uses that to find lost events. */
const drainMs = 300;
const askEveryMs = 200;

function drawWatch(random: Random, seen: number): WatchRequest {
  const one = random.below(3) === 0;
  return {
    key: one ? drawKey(random) : prefix,
    ...(!one && { rangeEnd: prefixEnd }),
    ...(seen > 50 && random.below(2) === 0 && { startRevision: seen - random.below(50) }),
    ...(random.below(3) === 0 && { prevKv: true }),
    ...(random.below(4) === 0 && { fragment: true }),
    ...(random.below(6) === 0 && { filters: [random.below(2) === 0 ? 'noput' : 'nodelete'] as const }),
  };
}

/** A client that opens one watch after another. If a watch breaks, the client resumes it on another replica. */
export class WatchLoadClient {
  readonly #context: LoadContext;
  readonly #client: number;
  readonly #connections: readonly StoreClient[];
  #seen = 0;
  #at: number;
  #stopped = false;
  /** set by `catchUp`, to keep the current watch open beyond its scheduled end */
  #stays = false;
  #open: { readonly watch: Watch; readonly stream: OpenWatch } | undefined;
  #cancel = (): void => {};

  constructor(context: LoadContext, number: number) {
    this.#context = context;
    this.#client = number;
    const { layout } = context.cluster;
    this.#connections = layout.replicas.map((replica) => new StoreClient(layout, replica));
    this.#at = number % this.#connections.length;
  }

  async run(): Promise<void> {
    const { random } = this.#context;
    while (!this.#stopped) {
      const untilMs = performance.now() + openMs[0] + random.next() * (openMs[1] - openMs[0]);
      let request: WatchRequest | undefined = drawWatch(random, this.#seen);
      let resumes: Watch | undefined;
      while (request !== undefined && performance.now() < untilMs && !this.#stopped) {
        resumes = await this.#watch(request, untilMs - performance.now(), resumes?.id);
        request = resumes && resumed(resumes);
        if (resumes !== undefined) this.#at = (this.#at + 1) % this.#connections.length;
        await sleep(reopenAfterMs);
      }
    }
    for (const connection of this.#connections) connection.close();
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel();
  }

  /**
   * Checks at the end of the run that the open watch reaches `revision`, by events or a progress notification.
   * Returns the problem if it does not.
   */
  async catchUp(revision: number, isOver: () => boolean): Promise<string | undefined> {
    this.#stays = true;
    const reached = (): number => Math.max(0, ...(this.#open?.watch.responses ?? []).map((one) => one.revision));
    while (reached() < revision && !isOver()) {
      this.#open?.stream.requestProgress();
      await sleep(askEveryMs);
    }
    if (reached() >= revision) return undefined;
    const { id, member } = this.#open?.watch ?? { id: 'none', member: 'no replica' };
    return `watch ${id} at ${member} is silent: it reached only revision ${reached()} of ${revision}`;
  }

  /** Keeps a watch open for `forMs`. Resolves with the watch if it breaks earlier, otherwise with undefined. */
  async #watch(request: WatchRequest, forMs: number, resumes: number | undefined): Promise<Watch | undefined> {
    const { recorder } = this.#context;
    const connection = this.#connections[this.#at]!;
    const running = recorder.watch(this.#client, connection.member, request, resumes);
    const watch = recorder.watches.at(-1)!;
    return new Promise((resolve) => {
      let broke = true;
      const open = openWatch(
        connection,
        request,
        (message) => {
          running.add(message);
          this.#seen = Math.max(this.#seen, message.revision);
          if (message.kind === 'canceled') open.cancel();
        },
        () => {
          clearTimeout(timer);
          this.#open = undefined;
          running.close();
          resolve(broke ? watch : undefined);
        },
      );
      this.#open = { watch, stream: open };
      let timer = setTimeout(() => {
        open.requestProgress();
        timer = setTimeout(() => this.#stays || this.#cancel(), drainMs);
      }, forMs);
      this.#cancel = () => {
        broke = false;
        open.cancel();
      };
      if (this.#stopped) this.#cancel();
    });
  }
}

/** Returns the request that resumes a broken watch; undefined if the server canceled the watch or never created it. */
function resumed({ request, responses }: Watch): WatchRequest | undefined {
  if (responses.some(({ kind }) => kind === 'canceled')) return undefined;
  const last = responses.findLast((response) => response.kind === 'events' && response.fragment !== true);
  const created = responses.find(({ kind }) => kind === 'created');
  if (created === undefined) return undefined;
  if (last?.events === undefined) {
    const start = request.startRevision ?? 0;
    return start > 0 ? request : { ...request, startRevision: created.revision + 1 };
  }
  return { ...request, startRevision: Math.max(...last.events.map(({ kv }) => kv.modRevision)) + 1 };
}
