import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { PlaceCommand } from './place.ts';

export const placeNames = ['node', 'a', 'b', 'c', 'r', 'x'] as const;
export type PlaceName = (typeof placeNames)[number];

const program = [...process.execArgv, fileURLToPath(new URL('place.ts', import.meta.url))];

class Place {
  readonly #name: PlaceName;
  readonly #child: ChildProcess;
  readonly #waiting = new Map<number, (text: string) => void>();
  #next = 0;

  constructor(name: PlaceName) {
    this.#name = name;
    const [file = '', ...args] = [
      ...(name === 'node' ? [] : ['ip', 'netns', 'exec', name]),
      process.execPath,
      ...program,
    ];
    this.#child = spawn(file, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    createInterface({ input: this.#child.stdout! }).on('line', (line) => {
      const [id, text] = JSON.parse(line) as [number, string];
      this.#waiting.get(id)?.(text);
    });
  }

  tell(command: Omit<PlaceCommand, 'id' | 'name'>): Promise<string> {
    const id = this.#next++;
    return new Promise((resolve) => {
      this.#waiting.set(id, resolve);
      this.#child.stdin?.write(`${JSON.stringify({ ...command, id, name: this.#name })}\n`);
    });
  }

  end(): void {
    this.#child.kill();
  }
}

/**
 * The network namespaces ("places") that `networks.sh` creates. Each runs a TCP and UDP server on port 8080, which
 * answers with the namespace's name and the client's address.
 */
export class Places {
  readonly #places = new Map(placeNames.map((name) => [name, new Place(name)]));

  async listen(): Promise<void> {
    // `::` accepts both IPv4 and IPv6
    const listening = [...this.#places.values()].map((each) => each.tell({ does: 'listen', host: '::', port: 8080 }));
    await Promise.all(listening);
  }

  tcp(from: PlaceName, host: string, port: number): Promise<string> {
    return this.#places.get(from)!.tell({ does: 'tcp', host, port });
  }

  /** Sends a datagram. Calls with the same `flow` use the same source port. */
  udp(from: PlaceName, host: string, port: number, flow?: string): Promise<string> {
    return this.#places.get(from)!.tell({ does: 'udp', host, port, ...(flow !== undefined && { flow }) });
  }

  /** Opens a TCP connection and keeps it open under the name `flow`. Later calls with that name write to it. */
  hold(from: PlaceName, host: string, port: number, flow: string): Promise<string> {
    return this.#places.get(from)!.tell({ does: 'hold', host, port, flow });
  }

  end(): void {
    for (const place of this.#places.values()) place.end();
  }
}
