/**
 * With `network.vxlan`, the kernel carries pod traffic between two machines, if both enable the setting and no NAT is
 * between them. Each such pair of machines has a VXLAN device at both ends. The device is created from the machine's
 * own network namespace, so its UDP socket stays there. The device itself lives in the router's namespace:
 *
 *     node-1 ── router's network: kuorum-vx3 ┄┄ eth0 ══ UDP ══ eth0 ┄┄ kuorum-vx1 ── node-3
 *
 * The device's routes take precedence over the userspace tunnel (the link process), and vanish with the device.
 */
import { networkInterfaces } from 'node:os';
import { tryEach } from '../../base/try-each.ts';
import { isDeepStrictEqual } from 'node:util';
import { textOrEmpty } from '../../base/system/text-or-empty.ts';
import { nodeProcessesMax } from '../state/config/network-ranges.ts';
import { ip } from './pod-device.ts';

/** One end of a VXLAN tunnel between two machines. */
export interface TunnelEndpoint {
  readonly address: string;
  /** the number of the machine's first node, which identifies the machine */
  readonly node: number;
}

export interface KernelTunnel {
  readonly own: TunnelEndpoint;
  readonly other: TunnelEndpoint;
  readonly ranges: readonly string[];
}

/** The interface group of all VXLAN devices, so that one `ip` command can remove those left from an earlier run. */
const group = 0x6b;
/**
 * The next hops of the tunnels' routes. No interface has these addresses; they only select the other end's MAC address.
 */
const nextHop = '169.254.3.1';
const nextHopV6 = 'fe80::1';

const deviceOf = ({ other }: KernelTunnel): string => `kuorum-vx${other.node}`;
const hardwareOf = ({ node }: TunnelEndpoint): string => `02:6b:00:00:01:${node.toString(16).padStart(2, '0')}`;

const interfaceWith = (address: string): string | undefined =>
  Object.entries(networkInterfaces()).find(([, all]) => all?.some((each) => each.address === address))?.[0];

async function open(outer: number, port: number, tunnel: KernelTunnel): Promise<void> {
  const { own, other, ranges } = tunnel;
  const device = deviceOf(tunnel);
  const id = Math.min(own.node, other.node) * (nodeProcessesMax + 1) + Math.max(own.node, other.node);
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
  readonly #tunnels = new Map<string, KernelTunnel>();

  /** Ensures that exactly these tunnels exist in the network namespace of the process `outer`. */
  async follow(outer: number, port: number, tunnels: readonly KernelTunnel[]): Promise<void> {
    const remove = (what: string): Promise<void> => ip(outer, [`link delete ${what}`]).catch(() => {}); // there may be none
    if (outer !== this.#outer) {
      this.#outer = outer;
      this.#tunnels.clear();
      await remove(`group ${group}`);
    }
    for (const [device, old] of this.#tunnels) {
      const isWanted = tunnels.some((tunnel) => isDeepStrictEqual(tunnel, old));
      // the kernel deletes a tunnel together with the interface below it, as when a VPN restarts
      if (isWanted && textOrEmpty(`/proc/${outer}/net/dev`).includes(`${device}:`)) continue;
      this.#tunnels.delete(device);
      await remove(device);
    }
    const missing = tunnels.filter((each) => !this.#tunnels.has(deviceOf(each)));
    await tryEach(missing, async (tunnel) => {
      await remove(deviceOf(tunnel)); // may be left over from a failed attempt
      await open(outer, port, tunnel);
      this.#tunnels.set(deviceOf(tunnel), tunnel);
    });
  }
}
