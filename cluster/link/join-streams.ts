import type { Socket } from 'node:net';

/**
 * Like `joinSockets`, but for TLS sockets, which cannot be reset.
 * One socket may have ended while the other was connecting.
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
