/**
 * Carries the packets of pods and nodes between machines. A VXLAN device beside the nodes hands them to a UDP socket of
 * this process, which sends them over the link. The kernel would drop VXLAN packets for its own network, so both ends
 * of that short way have their own:
 *
 *     node-1 ── router's network: kuorum-link ┄┄ device's network ── socket's network ┄┄ this process ═══▶ other machine
 */
import type { Socket } from 'node:net';
import type { Log } from '../../base/log.ts';
import { linkPortOffset, otherMachines, ownMachine } from '../state/config/machine-table.ts';
import type { Machine } from '../state/config/machine-table.ts';
import { nodePlace } from '../state/layout/layout.ts';
import type { Layout } from '../state/layout/layout.ts';
import { namespacesOf } from '../processes/real-nodes.ts';
import type { Host } from './admission.ts';
import { type End, KernelNetwork, type KernelWay } from './kernel-network.ts';
import { PacketRoutes, PacketSplitter, framed, rangesOf } from './packets.ts';
import { PodDevice } from './pod-device.ts';

/** Beyond this backlog, packets are dropped, as by a router with a full queue. */
const queueBytesMax = 2 * 1024 * 1024;
/** The most packets that wait for a stream to open. */
const waitingMax = 64;

interface Way {
  stream?: Socket;
  readonly waiting: Buffer[];
}

export class PodLink {
  readonly #host: Host;
  readonly #log: Log;
  /** by the machine's key */
  readonly #ways = new Map<string, Way>();
  readonly #kernel = new KernelNetwork();
  #routes = new PacketRoutes<Machine>([]);
  #version = 0;
  #device: PodDevice | undefined;

  constructor(host: Host, log: Log) {
    this.#host = host;
    this.#log = log;
  }

  /** Follows the table, and the network of this machine's nodes, which ends with the last of them. */
  async follow(): Promise<void> {
    const layout = this.#host.layout();
    const { table } = this.#host.link;
    const others = otherMachines(table).map((machine) => ({ to: machine, ranges: this.#rangesOf(layout, machine) }));
    if (table.version !== this.#version) [this.#routes, this.#version] = [new PacketRoutes(others), table.version];
    const pid = namespacesOf(layout).outer.pid;
    if (this.#device !== undefined && !this.#device.serves(pid)) this.stop();
    if (pid === undefined) return;
    if (this.#device === undefined) {
      this.#device = await PodDevice.create(pid, (packet) => this.#send(packet, true));
      this.#log.info({}, 'pods reach those of other machines');
    }
    await this.#device.route(others.flatMap(({ ranges }) => ranges));
    const ways = others.flatMap(({ to, ranges }) => this.#kernelWay(to, ranges) ?? []);
    await this.#kernel.follow(pid, layout.config.port + linkPortOffset, ways);
  }

  /** Takes the packets of another machine. */
  receive(stream: Socket): void {
    const splitter = new PacketSplitter((packet) => {
      if (this.#routes.find(packet) === undefined) this.#device?.deliver(packet);
      else this.#send(packet, false);
    });
    stream.on('data', (chunk: Buffer) => splitter.push(chunk)).once('end', () => stream.destroy());
  }

  stop(): void {
    this.#device?.close();
    this.#device = undefined;
  }

  #rangesOf({ config }: Layout, { nodes }: Machine): string[] {
    return nodes.flatMap((number) => rangesOf(nodePlace(config, number)));
  }

  /** Both machines come to the same result, because they look at the same records and connection. */
  #kernelWay(machine: Machine, ranges: readonly string[]): KernelWay | undefined {
    const { link } = this.#host;
    const endOf = ({ key, nodes: [node] }: Machine, address = ''): End | undefined => {
      const record = link.addresses.find((each) => each.key === key);
      const isDirect = record?.hasVxlan === true && record.hosts.includes(address);
      return isDirect && node !== undefined ? { address, node } : undefined;
    };
    const [local, remote] = link.pathTo(machine);
    const own = endOf(ownMachine(link.table)!, local);
    const other = endOf(machine, remote);
    return own && other && { own, other, ranges };
  }

  /**
   * Two machines that cannot dial each other send through one with a replica. A packet takes at most one such detour.
   */
  #send(packet: Buffer, mayDetour: boolean): void {
    const { link } = this.#host;
    const target = this.#routes.find(packet);
    if (target === undefined) return;
    const isDetour = (machine: Machine): boolean => mayDetour && machine.replicas.length > 0 && link.isUp(machine);
    const next = link.isUp(target) ? target : otherMachines(link.table).find(isDetour);
    if (next === undefined) return;
    const { stream, waiting } = this.#ways.get(next.key) ?? this.#open(next);
    if (stream === undefined) {
      if (waiting.length < waitingMax) waiting.push(packet);
    } else if (stream.writableLength < queueBytesMax) {
      if (stream.writableCorked === 0) {
        stream.cork(); // the packets of one turn of the event loop share a write
        setImmediate(() => stream.uncork());
      }
      for (const part of framed(packet)) stream.write(part);
    }
  }

  #open(machine: Machine): Way {
    const way: Way = { waiting: [] };
    const forget = (): void => void this.#ways.delete(machine.key);
    this.#ways.set(machine.key, way);
    this.#host.link.open(machine, { service: 'packets' }).then((stream) => {
      if (stream.destroyed) return forget();
      way.stream = stream
        .once('close', forget)
        .once('end', () => stream.destroy())
        .resume();
      return void stream.write(Buffer.concat(way.waiting.splice(0).flatMap(framed)));
    }, forget);
    return way;
  }
}
