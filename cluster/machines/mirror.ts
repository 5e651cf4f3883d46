/**
 * Proxies the replicas and nodes of other machines on this one, at the same ports and socket paths as on their own
 * machine. So other components connect only locally, and never need a machine's address:
 *
 *     replica-1 ──▶ 127.0.0.1:6485 ──▶ link ═══▶ link ──▶ 127.0.0.1:6485, replica-4
 */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import type { Log } from '../../base/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { connectUnix, listenUnix, socketIn } from '../../base/net/unix-socket.ts';
import { otherMachines, ownMachine, type Machine, nodeNamesOf } from '../state/config/machine-table.ts';
import { everyPlace, type Layout } from '../state/layout/layout.ts';
import { monitoredParts, monitoringSocket } from '../state/layout/monitored-ports.ts';
import type { Link } from '../link/link.ts';
import { StreamPool } from '../link/stream-pool.ts';

export interface Mirrored {
  /** the endpoint's name, which is the same on all machines, such as `replica-4 peer` or `node-3` */
  readonly name: string;
  /** a loopback port, or the path of a unix socket */
  readonly at: number | string;
  /**
   * true for the store's ports.
   * Their connections close as soon as the other machine stops responding, so that members and clients fail over
   */
  readonly isOfStore?: true;
}

const connectionsMax = 5000;

/** Returns the endpoints of machine `owner` that machine `user` may reach. Workers do not get the store's ports. */
export function mirroredOf(layout: Layout, owner: Machine, user: Machine): Mirrored[] {
  const replicas = everyPlace(layout).filter((_, i) => owner.replicas.includes(i + 1));
  const all = replicas.flatMap((replica): Mirrored[] => [
    { name: `${replica.name} api`, at: replica.apiPort },
    { name: `${replica.name} client`, at: replica.clientPort, isOfStore: true },
    { name: `${replica.name} peer`, at: replica.peerPort, isOfStore: true },
    ...monitoredParts.map((part) => ({ name: `${replica.name} ${part}`, at: monitoringSocket(layout, replica, part) })),
  ]);
  return [
    ...all.filter(({ isOfStore }) => !isOfStore || user.replicas.length > 0),
    ...nodeNamesOf(owner).map((name) => ({ name, at: socketIn(layout.runDir, name) })),
  ];
}

export const connectTo = (at: Mirrored['at']): Socket =>
  typeof at === 'number'
    ? connect({ host: '127.0.0.1', port: at, noDelay: true, allowHalfOpen: true })
    : connectUnix(at, { allowHalfOpen: true });

export class Mirror {
  readonly #link: Link;
  readonly #log: Log;
  /** a function that closes each listener, by `<machine key> <endpoint name>` */
  readonly #listeners = new Map<string, () => void>();
  readonly #storeStreams = new Map<Socket, Machine>();
  readonly #pools = new Map<string, StreamPool>();
  readonly #failed = new Set<string>();
  #last = Promise.resolve();

  constructor(link: Link, log: Log) {
    this.#link = link;
    this.#log = log;
  }

  /** True if a port could not be opened, so that `follow` should run again. */
  get isIncomplete(): boolean {
    return this.#failed.size > 0;
  }

  /** Opens and closes listeners to match the table of machines. */
  follow(layout: Layout): Promise<void> {
    for (const [socket, machine] of this.#storeStreams) if (!this.#link.isUp(machine)) socket.destroy();
    for (const [key, pool] of this.#pools) if (!this.#link.isUp({ key }) && this.#pools.delete(key)) pool.close();
    const following = this.#last.then(() => this.#follow(layout));
    this.#last = following.catch(() => {});
    return following;
  }

  stop(): void {
    for (const close of this.#listeners.values()) close();
  }

  async #follow(layout: Layout): Promise<void> {
    const own = ownMachine(this.#link.table);
    const wanted = otherMachines(this.#link.table).flatMap((machine) =>
      (own ? mirroredOf(layout, machine, own) : []).map((each) => ({
        id: `${machine.key} ${each.name}`,
        machine,
        each,
      })),
    );
    const ids = new Set(wanted.map(({ id }) => id));
    for (const id of this.#failed) if (!ids.has(id)) this.#failed.delete(id);
    for (const [id, close] of this.#listeners) if (!ids.has(id) && this.#listeners.delete(id)) close();
    for (const { id, machine, each } of wanted.filter((one) => !this.#listeners.has(one.id))) {
      try {
        this.#listeners.set(id, await this.#listen(machine, each));
        this.#failed.delete(id);
      } catch (error) {
        if (!this.#failed.has(id)) this.#log.warn({ error: messageOf(error) }, `${each.name} is unreachable from here`);
        this.#failed.add(id);
      }
    }
  }

  #poolOf(machine: Machine): StreamPool {
    const dial = (): Promise<Socket> => this.#link.open(machine, { service: 'mirror' });
    return this.#pools.getOrInsertComputed(
      machine.key,
      () => new StreamPool(dial, (error) => this.#link.logFault(machine, error)),
    );
  }

  async #listen(machine: Machine, { name, at, isOfStore }: Mirrored): Promise<() => void> {
    // treat a TCP client's half-close as a disconnect, so that its connection to the other machine is freed at once
    const server = createServer({ noDelay: true, allowHalfOpen: typeof at === 'string' }, (client) => {
      client.on('error', () => client.destroy());
      if (isOfStore) this.#storeStreams.set(client, machine);
      client.once('close', () => this.#storeStreams.delete(client));
      if (this.#link.isUp(machine)) void this.#poolOf(machine).pass(client, name);
      else client.destroy();
    });
    server.maxConnections = connectionsMax;
    const remove =
      typeof at === 'string'
        ? await listenUnix(server, at)
        : void (await once(server.listen(at, '127.0.0.1'), 'listening'));
    server.on('error', () => {}); // a failed accept affects only that connection
    return () => {
      server.close(); // first, because the removal may throw
      remove?.();
    };
  }
}
