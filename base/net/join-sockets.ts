import type { Socket } from 'node:net';

/**
 * The options of a TCP socket that is relayed to another one. The far end cannot detect a vanished peer, because its
 * own connection ends at the relay, so the relay sends keep-alive probes.
 */
export const relayOptions = { noDelay: true, allowHalfOpen: true, keepAlive: true, keepAliveInitialDelay: 180_000 };

/** A client that has given up looks like one that has only finished sending, and a hung server never closes. */
const halfClosedIdleMs = 300_000;

/**
 * Pipes two sockets into each other, with backpressure. Both must have `allowHalfOpen` set. It also forwards
 * half-closes and resets, so that clients notice a dead server at once. Either socket may already be closed, since one
 * can close while the other is still connecting. A half-closed connection ends after `idleMs` without traffic.
 */
export function joinSockets(a: Socket, b: Socket, idleMs = halfClosedIdleMs): void {
  for (const [from, to] of [
    [a, b],
    [b, a],
  ] as const) {
    const closed = (): void => {
      if (to.destroyed) return;
      // after a clean end, flush and close: a reset would drop the bytes that a slow reader has not received yet
      if (from.readableEnded) to.unpipe(from).resume().destroySoon();
      else abort(to);
    };
    from.on('error', () => {}); // 'close' follows
    from.once('end', () => from.setTimeout(idleMs, () => abort(from)));
    if (from.destroyed) closed();
    else from.once('close', closed).pipe(to);
  }
}

/** Ends a connection so that the other side sees an error, if this type of socket can be reset. */
export function abort(socket: Socket): void {
  // unix sockets and TLS sockets have no reset
  if (socket.remoteAddress === undefined || 'encrypted' in socket) socket.destroy();
  else socket.resetAndDestroy();
}
