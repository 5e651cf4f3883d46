import type { Socket } from 'node:net';
import { systemClock } from '../../../base/clock.ts';
import { LruCache } from '../../../base/lru-cache.ts';
import { abort } from '../../../base/net/join-sockets.ts';

/** One of several routes to a target, each through another node. */
export interface NodeRoute {
  readonly node: string;
  readonly dial: () => Promise<Socket>;
}

/**
 * After this time, the next route is tried in parallel, because if a node is cut off, connecting through it hangs
 * instead of failing.
 */
const timeoutMs = 1000;
const targetsMax = 10_000;

/**
 * Connects through the first route that works, and remembers it. Later calls try that route first, so a node that is
 * cut off delays only one connection per target. If all routes fail, it rejects with the first route's error.
 */
export class FirstConnection {
  #lastNode = '';
  /** each node has its own session affinity, so a target keeps its node while that works */
  readonly #nodeOfTarget = new LruCache<string>(targetsMax);

  dial(target: string, routes: readonly NodeRoute[]): Promise<Socket> {
    const first = this.#nodeOfTarget.get(target) ?? this.#lastNode;
    const rest = routes.toSorted((a, b) => Number(b.node === first) - Number(a.node === first));
    return new Promise((resolve, reject) => {
      const failures = new Map<NodeRoute, unknown>();
      let isOver = false;
      let cancel = (): void => {};
      const attempt = async (route: NodeRoute): Promise<void> => {
        try {
          const socket = await route.dial();
          if (isOver) {
            abort(socket);
            return;
          }
          isOver = true;
          this.#lastNode = route.node;
          this.#nodeOfTarget.set(target, route.node);
          cancel();
          resolve(socket);
        } catch (error) {
          failures.set(route, error);
          if (isOver) return;
          if (failures.size < routes.length) {
            tryNext();
            return;
          }
          cancel();
          reject(failures.get(routes[0]!));
        }
      };
      const tryNext = (): void => {
        cancel();
        const route = rest.shift();
        if (route === undefined) return;
        cancel = systemClock.after(timeoutMs, tryNext);
        void attempt(route);
      };
      tryNext();
    });
  }
}
