import type * as Http from 'node:http';
import type * as Net from 'node:net';

/**
 * The program that the client pods run: it keeps connections to a Service open and sends two requests per second on
 * each. Port 8080 reports the age in ms of the oldest unanswered request. The container gets only this function's
 * source text, so the function must not refer to anything else in this module.
 */
export function holdConnections(load: (name: string) => unknown, host: string): void {
  const net = load('node:net') as typeof Net;
  const http = load('node:http') as typeof Http;
  const connections = 12;
  const pauseMs = 500;
  const againMs = 100;
  const now = (): number => performance.now();
  /** when each connection began to wait for a response; Infinity while no request is pending */
  const waitsFrom: number[] = [];
  const hold = (at: number): void => {
    waitsFrom[at] = now();
    // If a server pod is cut off after its TCP ACK but before its response, the client retransmits nothing and would
    // wait forever. Only TCP keep-alives can end such a connection, in real Kubernetes clusters too.
    const socket = net.connect({ host, port: 80, keepAlive: true, keepAliveInitialDelay: 1000 });
    const ask = (): void => {
      if (socket.destroyed) return;
      waitsFrom[at] = now();
      socket.write(`GET / HTTP/1.1\r\nHost: ${host}\r\n\r\n`);
    };
    socket.on('connect', ask);
    socket.on('data', () => {
      if (waitsFrom[at] === Infinity) return; // the rest of a response that has already been counted
      waitsFrom[at] = Infinity;
      setTimeout(ask, pauseMs);
    });
    socket.on('error', () => {}); // `close` follows
    socket.on('close', () => setTimeout(hold, againMs, at));
  };
  for (let at = 0; at < connections; at++) hold(at);
  http
    .createServer((_, answer) => answer.end(JSON.stringify(Math.max(0, ...waitsFrom.map((from) => now() - from)))))
    .listen(8080);
  process.on('SIGTERM', () => process.exit(0));
}
