import { LruCache } from '../../base/lru-cache.ts';
import { systemClock, type Clock } from '../../base/clock.ts';
import type { Target } from '../../base/net/connect-target.ts';
import { systemRandom } from '../../base/random.ts';
import { hashOf } from './flow-slots.ts';
import type { ForwardedPort } from './forwarded-ports.ts';

/** The most clients with session affinity, for all Services. Above it, the longest idle client is forgotten. */
export const affineClientsMax = 65_535;

/** Chooses the endpoint for each new connection of the userspace proxy. */
export class EndpointPicker {
  readonly #clock: Clock;
  /** by the id of a Service's port and the client's address */
  readonly #recent = new LruCache<{ readonly target: Target; readonly usedMs: number }>(affineClientsMax);

  constructor(clock: Clock = systemClock) {
    this.#clock = clock;
  }

  /**
   * Returns a random endpoint. With session affinity, a client keeps its endpoint until that is removed or the client
   * has not connected for the timeout.
   */
  pick({ targets, affinity }: Pick<ForwardedPort, 'targets' | 'affinity'>, client = ''): Target {
    if (affinity === undefined) return targets[systemRandom.below(targets.length)] as Target;
    const key = `${affinity.id} ${client}`;
    const usedMs = this.#clock.monotonicMs();
    const known = this.#recent.get(key);
    const last = known !== undefined && usedMs - known.usedMs < affinity.seconds * 1000 ? known.target : undefined;
    const kept = targets.find(({ host, port }) => host === last?.host && port === last.port);
    // with a hash, clients also keep their endpoints across a restart, unless the endpoints have changed
    const target = kept ?? targets[hashOf(client) % targets.length]!;
    this.#recent.set(key, { target, usedMs });
    return target;
  }
}
