import { setImmediate } from 'node:timers/promises';
import type { Random } from '../../base/random.ts';
import { EtcdError, type EtcdClient, type WatchObserver } from '../storage/etcd-client.ts';

/** More calls than this between two idle moments mean that some caller retries forever. */
const callsMax = 5_000;

/** Delays the calls and events of store clients by random turns of the event loop, and loses responses to writes. */
export class FlakyLink {
  readonly #random: Random;
  #pending = 0;
  #calls = 0;
  losesResponses = true;

  constructor(random: Random) {
    this.#random = random;
  }

  async delay(turnsMax: number): Promise<void> {
    this.#pending++;
    for (let turns = this.#random.below(turnsMax + 1); turns > 0; turns--) await setImmediate();
    this.#pending--;
  }

  /** Resolves when no call or event is in flight. */
  async idle(): Promise<void> {
    for (let quiet = 0; quiet < 3; quiet = this.#pending === 0 ? quiet + 1 : 0) await setImmediate();
    this.#calls = 0;
  }

  wrap(client: EtcdClient): EtcdClient {
    return {
      ...client,
      range: (request) => this.#call(() => client.range(request)),
      write: async (request) => {
        if (!this.losesResponses || this.#random.below(8) > 0) return this.#call(() => client.write(request));
        // the write takes effect before the error, after it, or never
        if (this.#random.below(3) > 0) void this.delay(12).then(() => client.write(request));
        return this.#call(() => Promise.reject(new EtcdError('unknown-outcome', 'the response is lost')));
      },
      watch: (prefix, revision, observer) => client.watch(prefix, revision, this.#lagging(observer)),
    };
  }

  async #call<T>(send: () => Promise<T>): Promise<T> {
    if (++this.#calls > callsMax) throw new Error('a request does not end');
    await this.delay(2);
    try {
      return await send();
    } finally {
      await this.delay(2);
    }
  }

  #lagging(observer: WatchObserver): WatchObserver {
    let last = Promise.resolve();
    const inOrder = (deliver: () => void): void => {
      last = Promise.all([last, this.delay(this.#random.below(4) === 0 ? 40 : 2)]).then(deliver);
    };
    return {
      events: (events, revision) => inOrder(() => observer.events(events, revision)),
      progress: (revision) => inOrder(() => observer.progress(revision)),
      closed: (error) => inOrder(() => observer.closed(error)),
    };
  }
}
