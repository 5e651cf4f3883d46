import type { Layout } from '../../state/layout/layout.ts';
import { LinkProxy, type LinkMode } from './link-proxy.ts';

interface Link {
  readonly from: string;
  readonly to: string;
  /** the peer URL of `to`; `from` connects to the link's proxy instead */
  readonly url: string;
  readonly proxy: LinkProxy;
}

/**
 * The network between the replicas. Each pair of replicas has two links (proxies), one for each direction.
 *
 *     replica-1 ──link 1→2──▶ replica-2        replica-1 connects to the link instead of replica-2's peer URL
 *     replica-1 ◀──link 2→1── replica-2
 */
export class PeerNetwork {
  readonly #links: readonly Link[];
  readonly #cutOff = new Set<string>();

  private constructor(links: readonly Link[]) {
    this.#links = links;
  }

  static async start({ replicas }: Pick<Layout, 'replicas'>): Promise<PeerNetwork> {
    const links: Link[] = [];
    for (const { name: from } of replicas) {
      for (const { name: to, peerPort, peerUrl: url } of replicas) {
        if (from !== to) links.push({ from, to, url, proxy: await LinkProxy.start(peerPort) });
      }
    }
    return new PeerNetwork(links);
  }

  /**
   * Returns the value of KUORUM_PEER_DIAL for the replica `from`. It maps each peer's URL to the address of the link to
   * that peer.
   */
  dialOverrides(from: string): string {
    return this.#links
      .filter((link) => link.from === from)
      .map(({ url, proxy }) => `${url}>https://127.0.0.1:${proxy.port}`)
      .join(' ');
  }

  set(from: string, to: string, mode: LinkMode, delayMs = 0): void {
    this.#between(from, to).set(mode, delayMs);
  }

  /** Cuts a replica off from all others. */
  cutOff(replica: string): void {
    this.#cutOff.add(replica);
    this.#connect();
  }

  /** Connects a replica with all others that are not cut off themselves. */
  heal(replica: string): void {
    this.#cutOff.delete(replica);
    this.#connect();
  }

  async close(): Promise<void> {
    await Promise.all(this.#links.map(({ proxy }) => proxy.close()));
  }

  #connect(): void {
    for (const { from, to, proxy } of this.#links) {
      const mode = this.#cutOff.has(from) || this.#cutOff.has(to) ? 'drop' : 'pass';
      if (proxy.mode !== mode) proxy.set(mode);
    }
  }

  #between(from: string, to: string): LinkProxy {
    const link = this.#links.find((each) => each.from === from && each.to === to);
    if (link === undefined) throw new Error(`there is no link from ${from} to ${to}`);
    return link.proxy;
  }
}
