import { createSocket } from 'node:dgram';
import type { Socket as UdpSocket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import type { Socket } from 'node:net';
import { systemClock } from '../../../base/clock.ts';
import { onDatagram, writeDatagram } from '../../../node/router/datagrams.ts';
import type { Target } from '../../../base/net/connect-target.ts';

const flowsMax = 1000;
/** The idle time after which a flow ends. It equals conntrack's timeout for UDP flows that have seen replies. */
const idleMs = 120_000;
/** The maximum number of datagrams to buffer while connecting to the node. */
const waitingMax = 16;

interface Flow {
  send(datagram: Buffer): void;
  end(): void;
  lastMs: number;
}

class UdpPort {
  readonly #dial: () => Promise<Socket>;
  readonly #socket: UdpSocket;
  readonly #flows = new Map<string, Flow>();
  #cancelCheck = (): void => {};

  constructor(socket: UdpSocket, dial: () => Promise<Socket>) {
    this.#dial = dial;
    this.#socket = socket;
    socket.on('message', (datagram, { address, port }) => this.#flowOf(address, port).send(datagram));
  }

  close(): void {
    this.#cancelCheck();
    for (const flow of this.#flows.values()) flow.end();
    this.#socket.close();
  }

  #flowOf(address: string, port: number): Flow {
    const client = `${address} ${port}`;
    const flow = this.#flows.get(client) ?? this.#begin(client, (answer) => this.#socket.send(answer, port, address));
    flow.lastMs = systemClock.monotonicMs();
    return flow;
  }

  #begin(client: string, reply: (answer: Buffer) => void): Flow {
    if (this.#flows.size >= flowsMax) this.#flows.values().next().value?.end();
    const waiting: Buffer[] = [];
    let stream: Socket | undefined;
    let isOver = false;
    const flow: Flow = {
      lastMs: 0,
      send: (datagram) => {
        if (stream !== undefined) writeDatagram(stream, datagram);
        else if (waiting.length < waitingMax) waiting.push(datagram);
      },
      end: () => {
        isOver = true;
        if (this.#flows.get(client) === flow) this.#flows.delete(client);
        stream?.destroy();
      },
    };
    this.#flows.set(client, flow);
    if (this.#flows.size === 1) this.#checkLater();
    const connect = async (): Promise<void> => {
      stream = await this.#dial();
      stream.on('error', () => {}).once('close', () => flow.end());
      if (isOver) stream.destroy();
      onDatagram(stream, reply);
      for (const datagram of waiting) writeDatagram(stream, datagram);
    };
    connect().catch(() => flow.end());
    return flow;
  }

  /** Periodically ends idle flows. The timer stops when no flows are left. */
  #checkLater(): void {
    this.#cancelCheck();
    this.#cancelCheck = systemClock.after(idleMs, () => {
      const sinceMs = systemClock.monotonicMs() - idleMs;
      for (const flow of this.#flows.values()) if (flow.lastMs < sinceMs) flow.end();
      if (this.#flows.size > 0) this.#checkLater();
    });
  }
}

/** Opens a UDP port that routes to a Service. `dial` opens a separate stream to a node for each client. */
export function listenUdp({ host, port }: Target, dial: () => Promise<Socket>): Promise<{ close(): void }> {
  const family = isIPv6(host) ? 6 : 4;
  const socket = createSocket({ type: `udp${family}`, lookup: (name, _options, done) => done(null, name, family) });
  return new Promise((resolve, reject) => {
    socket.on('error', reject);
    socket.bind({ port, address: host, exclusive: true }, () => resolve(new UdpPort(socket, dial)));
  });
}
