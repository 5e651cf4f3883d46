import { sleep } from '../../base/clock.ts';
import type { KubeEvent } from './kube-history.ts';
import { collection, viewOf } from './kube-recorder.ts';
import { RestClient, WatchRefusal } from '../../client/rest-client.ts';
import type { KubeLoadContext } from './kube-writers.ts';

interface WireEvent {
  readonly type: string;
  readonly object: { code?: number; message?: string; metadata?: { resourceVersion?: string } };
}

const reopenAfterMs = 100;
const watchStartMs = 5000;
const goneStatus = 410;
/**
 * Watches reconnect after this time, as those of real clients do. Otherwise a watch on a paused server would wait
 * forever.
 */
const connectionSeconds = 4;

/**
 * Watches the ConfigMaps that the load generator writes. If its connection ends, it resumes from the last version that
 * it has seen.
 */
export class KubeWatcher {
  readonly #context: KubeLoadContext;
  readonly #rest: RestClient;
  readonly #name: string;
  readonly #events: KubeEvent[] = [];
  readonly #gaps: [number, number][] = [];
  readonly #startVersion: number;
  #version: number;
  #stopped = false;
  #abort = new AbortController();

  constructor(context: KubeLoadContext, name: string, startVersion: number) {
    this.#context = context;
    this.#name = name;
    this.#rest = RestClient.of(context.kubeconfig);
    this.#startVersion = startVersion;
    this.#version = startVersion;
  }

  /** The last resourceVersion that this watcher has seen. */
  get version(): number {
    return this.#version;
  }

  async run(): Promise<void> {
    const { recorder } = this.#context;
    while (!this.#stopped) {
      try {
        await this.#connection();
      } catch (error) {
        if (error instanceof WatchRefusal && error.status === goneStatus) await this.#relist();
        else if (!this.#stopped) await sleep(reopenAfterMs);
      }
    }
    await this.#rest.close();
    recorder.watches.push({
      name: this.#name,
      startVersion: this.#startVersion,
      events: this.#events,
      gaps: this.#gaps,
      syncedVersion: this.#version,
    });
  }

  stop(): void {
    this.#stopped = true;
    this.#abort.abort();
  }

  async #connection(): Promise<void> {
    this.#abort = new AbortController();
    const timer = setTimeout(() => this.#abort.abort(), connectionSeconds * 1500);
    const query = `watch=1&allowWatchBookmarks=true&timeoutSeconds=${connectionSeconds}&resourceVersion=${this.#version}`;
    try {
      for await (const event of this.#rest.watch(`${collection}?${query}`, this.#abort.signal, {
        timeoutMs: watchStartMs,
      })) {
        this.#onEvent(event);
      }
    } finally {
      clearTimeout(timer);
    }
  }

  #onEvent({ type, object }: WireEvent): void {
    if (type === 'ERROR') throw new WatchRefusal(object.code ?? 0, object.message ?? '');
    const version = Number(object.metadata?.resourceVersion ?? 0);
    this.#version = Math.max(this.#version, version);
    if (type === 'BOOKMARK') return;
    const view = viewOf(object);
    const kind = type as KubeEvent['type'];
    const endMs = this.#context.recorder.activity.nowMs();
    this.#events.push({ type: kind, endMs, object: view.name, number: view.number, resourceVersion: version });
  }

  /**
   * Lists again after a 410 (Gone): the server no longer has all events since the last version that the watcher saw.
   */
  async #relist(): Promise<void> {
    const answer = await this.#context.recorder.ask(this.#rest, 'GET', collection);
    if (answer?.status !== 200) return;
    const { metadata } = answer.json as { metadata: { resourceVersion: string } };
    const version = Number(metadata.resourceVersion);
    this.#gaps.push([this.#version, version]);
    this.#version = Math.max(this.#version, version);
  }
}
