import type { Socket } from 'node:net';
import { connectUnix } from '../../base/net/unix-socket.ts';
import { parseJsonLines } from '../../client/json-lines.ts';
import type { HostPort, RefusedPorts } from './plan-host-ports.ts';

/** The `owner` of the requests that open NodePorts on the nodes' addresses. */
export const ownerOfNodes = 'nodes';

/** Asks the balancer to open ports on this machine. Each request is a JSON line with all ports that `owner` wants. */
export interface PortRequest {
  /** a request replaces the ports of the previous one with the same owner; absent for the NodePorts at 127.0.0.1 */
  readonly owner?: string;
  /** if absent, the request changes nothing, and the answer lists the NodePorts that were last refused */
  readonly ports?: readonly HostPort[] | undefined;
}

/** The line of JSON that answers a `PortRequest`. */
export interface PortAnswer {
  readonly refused: RefusedPorts;
}

/** Sends `PortRequest`s to the balancer through a unix socket, one at a time. */
export class PortRequests {
  readonly #path: string;
  /** called when the balancer has exited, which closes all its ports */
  readonly #onLost: () => void;
  #socket: Socket | undefined;
  #last: Promise<unknown> = Promise.resolve();
  #settle: ((answer: PortAnswer | Error) => void) | undefined;

  constructor(path: string, onLost: () => void) {
    this.#path = path;
    this.#onLost = onLost;
  }

  /** Resolves when the wanted ports are open or refused, and the owner's other ports are closed. */
  ask(ports?: readonly HostPort[], owner?: string): Promise<RefusedPorts> {
    const answer = this.#last.then(() => this.#ask({ ports, ...(owner !== undefined && { owner }) }));
    this.#last = answer.catch(() => {});
    return answer;
  }

  async #ask(request: PortRequest): Promise<RefusedPorts> {
    const answer = await new Promise<PortAnswer | Error>((resolve) => {
      this.#settle = resolve;
      this.#socket ??= this.#connect();
      this.#socket.write(`${JSON.stringify(request)}\n`);
    });
    if (answer instanceof Error) throw answer;
    return answer.refused;
  }

  close(): void {
    this.#socket?.destroy();
  }

  #connect(): Socket {
    const socket = connectUnix(this.#path);
    socket.on('error', () => {}); // without a listener, a late error would end the process
    void this.#readAnswers(socket);
    return socket;
  }

  async #readAnswers(socket: Socket): Promise<void> {
    try {
      for await (const answer of parseJsonLines<PortAnswer>(socket)) this.#settle?.(answer);
    } catch {
      socket.destroy();
    }
    this.#socket = undefined;
    this.#settle?.(new Error('the balancer is not running'));
    this.#onLost();
  }
}
