import { once } from 'node:events';
import { createServer, type AddressInfo, type Server } from 'node:net';
import type { Log } from '../../base/log.ts';
import { messageOf } from '../../client/api-errors.ts';
import { KubeletServer } from '../kubelet/server/kubelet-server.ts';
import type { KubeletServerOptions, ServedNode } from '../kubelet/server/kubelet-request.ts';

export interface FleetServerOptions extends Omit<KubeletServerOptions, 'nodeAt' | 'port'> {
  readonly names: readonly string[];
  /** looks up a node by name; undefined if its kubelet API must not respond at the moment */
  readonly nodeNamed: (name: string) => ServedNode | undefined;
}

const connectionsOfNodeMax = 100;

/** Serves the kubelet API of many nodes, each with its own port. */
export class FleetServer {
  readonly #names: readonly string[];
  readonly #atPort = new Map<number, string>();
  readonly #address: string;
  readonly #log: Log;
  readonly #server: KubeletServer;
  readonly #listeners: Server[] = [];
  readonly #ports = new Map<string, number>();

  constructor({ names, nodeNamed, ...options }: FleetServerOptions) {
    this.#names = names;
    this.#address = options.address ?? '127.0.0.1';
    this.#log = options.log;
    this.#server = new KubeletServer({
      ...options,
      port: 0,
      nodeAt: (port) => nodeNamed(this.#atPort.get(port) ?? ''),
    });
  }

  /** Returns the node's port, or 0 if it has none. */
  portOf(name: string): number {
    return this.#ports.get(name) ?? 0;
  }

  /** Opens the ports. If an OS limit is hit, the remaining nodes get none: they work, but `kubectl logs` fails. */
  async listen(): Promise<void> {
    this.#server.followCertificate();
    for (const name of this.#names) {
      const listener = createServer((socket) => this.#server.accept(socket));
      listener.maxConnections = connectionsOfNodeMax;
      listener.on('error', () => {}); // a failed accept must not end the process
      try {
        await once(listener.listen(0, this.#address), 'listening');
        const { port } = listener.address() as AddressInfo;
        this.#ports.set(name, port);
        this.#atPort.set(port, name);
      } catch (error) {
        this.#log.warn(
          { error: messageOf(error), nodes: this.#ports.size },
          'cannot open kubelet API ports for the remaining nodes',
        );
        return;
      }
      this.#listeners.push(listener);
    }
  }

  async close(): Promise<void> {
    const closed = this.#listeners.map((each) => new Promise((resolve) => each.close(resolve)));
    await this.#server.close();
    await Promise.all(closed);
  }
}
