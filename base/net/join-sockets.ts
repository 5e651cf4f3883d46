import type { Socket } from 'node:net';

/**
 * Passes bytes between two sockets that allow half-open connections, at the pace of the slower one.
 * It also forwards half-closes and resets, so that clients notice a dead server at once.
 */
export function joinSockets(a: Socket, b: Socket): void {
  for (const [from, to] of [
    [a, b],
    [b, a],
  ] as const) {
    let isReset = false;
    from.on('error', () => (isReset = true));
    from.once('close', () => {
      if (to.destroyed) return;
      if (isReset || !from.readableEnded) abort(to);
      else to.destroySoon(); // after it has sent its buffer
    });
    from.pipe(to);
  }
}

/** Ends a connection so that the other side sees an error, if the kind of socket supports that. */
export function abort(socket: Socket): void {
  // unix sockets have no reset
  if (socket.remoteAddress === undefined) socket.destroy();
  else socket.resetAndDestroy();
}
