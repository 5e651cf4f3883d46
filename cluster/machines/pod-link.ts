/**
 * Carries the packets of pods and nodes between machines. A VXLAN device in the router's namespace hands them to a UDP
 * socket of this process, which sends them over the link. The kernel drops VXLAN packets that a network namespace sends
 * to itself, so the device's UDP endpoint and this process' socket each have their own namespace:
 *
 *     node-1 ── router's network: kuorum-link ┄┄ device's network ── socket's network ┄┄ this process ═══▶ other machine
 */
import type { Socket } from 'node:net';
import type { Log } from '../../base/log.ts';
import { linkPortOffset, otherMachines, ownMachine, type Machine } from '../state/config/machine-table.ts';
import { nodePlace, type Layout } from '../state/layout/layout.ts';
import { namespacesOf } from '../processes/real-nodes.ts';
import type { Host } from './admission.ts';
import { type TunnelEndpoint, KernelNetwork, type KernelTunnel } from './kernel-network.ts';
import { PacketRoutes, PacketSplitter, framed, rangesOf } from './packets.ts';
import { PodDevice } from './pod-device.ts';

/** If a stream has this many unsent bytes, further packets are dropped, as in a router with a full queue. */
const queueBytesMax = 2 * 1024 * 1024;
/** The maximum number of packets that wait for a stream to open. */
const waitingMax = 64;

interface Outbound {
  stream?: Socket;
  readonly waiting: Buffer[];
}

export class PodLink {
  readonly #host: Host;
  readonly #log: Log;
  /** the outgoing stream to each machine, by machine key */
  readonly #outbound = new Map<string, Outbound>();
  readonly #kernel = new KernelNetwork();
  #routes = new PacketRoutes<Machine>([]);
  #version = 0;
  #device: PodDevice | undefined;

  constructor(host: Host, log: Log) {
    this.#host = host;
    this.#log = log;
  }

  /**
   * Reconciles the device and its routes with the table of machines. The device is in the router's namespace, which is
   * destroyed when this machine's last node stops.
   */
  async follow(): Promise<void> {
    const layout = this.#host.layout();
    const { table } = this.#host.link;
    const others = otherMachines(table).map((machine) => ({ to: machine, ranges: this.#rangesOf(layout, machine) }));
    if (table.version !== this.#version) {
      this.#routes = new PacketRoutes(others);
      this.#version = table.version;
    }
    const pid = namespacesOf(layout).outer.pid;
    if (this.#device !== undefined && !this.#device.serves(pid)) this.stop();
    if (pid === undefined) return;
    if (this.#device === undefined) {
      this.#device = await PodDevice.create(pid, (packet) => this.#send(packet, true));
      this.#log.info({}, 'pods can now reach pods on other machines');
    }
    await this.#device.route(others.flatMap(({ ranges }) => ranges));
    const tunnels = others.flatMap(({ to, ranges }) => this.#kernelTunnel(to, ranges) ?? []);
    await this.#kernel.follow(pid, layout.config.port + linkPortOffset, tunnels);
  }

  /** Receives packets from another machine. */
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

  /**
   * Returns the VXLAN tunnel to a machine, or undefined if the pair cannot use one. Both machines reach the same
   * result, because they use the same address records and connection.
   */
  #kernelTunnel(machine: Machine, ranges: readonly string[]): KernelTunnel | undefined {
    const { link } = this.#host;
    const endOf = ({ key, nodes: [node] }: Machine, address = ''): TunnelEndpoint | undefined => {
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
   * Sends a packet. Two machines that cannot dial each other relay through a third machine that runs a replica. A
   * packet is relayed at most once.
   */
  #send(packet: Buffer, mayDetour: boolean): void {
    const { link } = this.#host;
    const target = this.#routes.find(packet);
    if (target === undefined) return;
    const isDetour = (machine: Machine): boolean => mayDetour && machine.replicas.length > 0 && link.isUp(machine);
    const next = link.isUp(target) ? target : otherMachines(link.table).find(isDetour);
    if (next === undefined) return;
    const { stream, waiting } = this.#outbound.get(next.key) ?? this.#open(next);
    if (stream === undefined) {
      if (waiting.length < waitingMax) waiting.push(packet);
    } else if (stream.writableLength < queueBytesMax) {
      if (stream.writableCorked === 0) {
        stream.cork(); // batch the packets of one event loop turn into one write
        setImmediate(() => stream.uncork());
      }
      for (const part of framed(packet)) stream.write(part);
    }
  }

  #open(machine: Machine): Outbound {
    const outbound: Outbound = { waiting: [] };
    const forget = (): void => void this.#outbound.delete(machine.key);
    this.#outbound.set(machine.key, outbound);
    this.#host.link.open(machine, { service: 'packets' }).then((stream) => {
      if (stream.destroyed) return forget();
      outbound.stream = stream
        .once('close', forget)
        .once('end', () => stream.destroy())
        .resume();
      return void stream.write(Buffer.concat(outbound.waiting.splice(0).flatMap(framed)));
    }, forget);
    return outbound;
  }
}
