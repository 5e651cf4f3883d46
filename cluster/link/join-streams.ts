import type { Socket } from 'node:net';

/**
 * Like `joinSockets`, for TLS, which cannot reset, and for sockets that may have ended while the other one connected.
 */
export function joinStreams(a: Socket, b: Socket): void {
  for (const [from, to] of [
    [a, b],
    [b, a],
  ] as const) {
    from.on('error', () => from.destroy());
    from.once('close', () => (from.readableEnded ? to.destroySoon() : to.destroy()));
    if (from.destroyed) to.destroy();
    else from.pipe(to);
  }
}
