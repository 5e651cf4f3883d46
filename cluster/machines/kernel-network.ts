/**
 * With `network.vxlan`, the kernel carries the packets of pods between two machines that both ask for it and have no
 * NAT between them. Each pair has a VXLAN device at either end. It is made in the machine's own network, where its UDP
 * socket stays, and lives beside the nodes:
 *
 *     node-1 ── router's network: kuorum-vx3 ┄┄ eth0 ══ UDP ══ eth0 ┄┄ kuorum-vx1 ── node-3
 *
 * Its routes take precedence over those through the link, and vanish with it.
 */
import { networkInterfaces } from 'node:os';
import { isDeepStrictEqual } from 'node:util';
import { nodesApartMax } from '../state/config/network-ranges.ts';
import { ip } from './pod-device.ts';

/** One end of a pair. */
export interface End {
  readonly address: string;
  /** the number of the machine's first node, which no other machine has */
  readonly node: number;
}

export interface KernelWay {
  readonly own: End;
  readonly other: End;
  readonly ranges: readonly string[];
}

/** Marks the devices, so that one command removes those that an earlier link has left. */
const group = 0x6b;
/** No interface has these addresses. They only select the hardware address of the other end. */
const nextHop = '169.254.3.1';
const nextHopV6 = 'fe80::1';

const deviceOf = ({ other }: KernelWay): string => `kuorum-vx${other.node}`;
const hardwareOf = ({ node }: End): string => `02:6b:00:00:01:${node.toString(16).padStart(2, '0')}`;

const interfaceWith = (address: string): string | undefined =>
  Object.entries(networkInterfaces()).find(([, all]) => all?.some((each) => each.address === address))?.[0];

async function open(outer: number, port: number, way: KernelWay): Promise<void> {
  const { own, other, ranges } = way;
  const device = deviceOf(way);
  const id = Math.min(own.node, other.node) * (nodesApartMax + 1) + Math.max(own.node, other.node);
  const vxlan = `id ${id} dstport ${port} local ${own.address} remote ${other.address} dev ${interfaceWith(own.address)} nolearning`;
  await ip(process.pid, [
    `link add ${device} netns ${outer} group ${group} address ${hardwareOf(own)} type vxlan ${vxlan}`,
  ]);
  const hopOf = (range: string): string => (range.includes(':') ? nextHopV6 : nextHop);
  await ip(outer, [
    `link set ${device} up`,
    ...[...new Set(ranges.map(hopOf))].map((hop) => `neighbour add ${hop} lladdr ${hardwareOf(other)} dev ${device}`),
    ...ranges.map((range) => `route add ${range} via ${hopOf(range)} dev ${device} onlink metric 1`),
  ]);
}

export class KernelNetwork {
  #outer: number | undefined;
  /** by the device's name */
  readonly #ways = new Map<string, KernelWay>();

  /** Makes these ways exist in the network of the process `outer`, and no others. */
  async follow(outer: number, port: number, ways: readonly KernelWay[]): Promise<void> {
    const remove = (what: string): Promise<void> => ip(outer, [`link delete ${what}`]).catch(() => {}); // there may be none
    if (outer !== this.#outer) {
      this.#outer = outer;
      this.#ways.clear();
      await remove(`group ${group}`);
    }
    for (const [device, old] of this.#ways) {
      if (!ways.some((way) => isDeepStrictEqual(way, old)) && this.#ways.delete(device)) await remove(device);
    }
    for (const way of ways.filter((each) => !this.#ways.has(deviceOf(each)))) {
      await remove(deviceOf(way)); // of a try that has failed
      await open(outer, port, way);
      this.#ways.set(deviceOf(way), way);
    }
  }
}
