import type { Socket } from 'node:net';
import { systemClock } from '../../../base/clock.ts';
import { abort } from '../../../base/net/join-sockets.ts';

/** One of several ways to a target, each through another node. */
export interface Way {
  readonly node: string;
  readonly dial: () => Promise<Socket>;
}

/** A node that is cut off never refuses a connection. After this time, the next way is tried as well. */
const timeoutMs = 1000;

/**
 * Connects by the first way that works, and remembers it. So while a node is cut off, only one connection has to wait.
 * If all ways fail, it rejects with the first way's error.
 */
export class FirstConnection {
  #lastNode = '';

  dial(ways: readonly Way[]): Promise<Socket> {
    const rest = ways.toSorted((a, b) => Number(b.node === this.#lastNode) - Number(a.node === this.#lastNode));
    return new Promise((resolve, reject) => {
      const failures = new Map<Way, unknown>();
      let isOver = false;
      let cancel = (): void => {};
      const attempt = async (way: Way): Promise<void> => {
        try {
          const socket = await way.dial();
          if (isOver) {
            abort(socket);
            return;
          }
          [isOver, this.#lastNode] = [true, way.node];
          cancel();
          resolve(socket);
        } catch (error) {
          failures.set(way, error);
          if (isOver) return;
          if (failures.size < ways.length) {
            tryNext();
            return;
          }
          cancel();
          reject(failures.get(ways[0]!));
        }
      };
      const tryNext = (): void => {
        cancel();
        const way = rest.shift();
        if (way === undefined) return;
        cancel = systemClock.after(timeoutMs, tryNext);
        void attempt(way);
      };
      tryNext();
    });
  }
}
