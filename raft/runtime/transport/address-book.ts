import type { NodeId } from '../../core/types.ts';
import type { PeerAddress } from '../types.ts';

/** Once this many peers have advertised URLs, we ignore those of further peers that are not listed as members. */
const unlistedMax = 32;

/**
 * The addresses of peers, learned from the state machine and from incoming connections. A member that was down while
 * others joined lacks the log entries with their addresses. Those entries come from the leader, which may be a new
 * member. So a member must be able to reply to peers that its log does not list. (etcd uses X-PeerURLs for this.)
 */
export class AddressBook {
  readonly #own: NodeId;
  readonly #isRemoved: (id: NodeId) => boolean;
  #listed: ReadonlyMap<NodeId, PeerAddress> = new Map();
  readonly #advertised = new Map<NodeId, readonly string[]>();

  constructor(own: NodeId, isRemoved: (id: NodeId) => boolean = () => false) {
    this.#own = own;
    this.#isRemoved = isRemoved;
  }

  list(addresses: readonly PeerAddress[]): void {
    this.#listed = new Map(addresses.map((address) => [address.id, address]));
  }

  /** Records the URLs that a peer advertises when it connects. Returns true if it recorded a new one. */
  called(id: NodeId, urls: readonly string[]): boolean {
    const known = this.#urlsOf(id);
    if (id === this.#own || urls.every((url) => known.includes(url))) return false;
    if (!this.#listed.has(id) && !this.#advertised.has(id) && this.#advertised.size >= unlistedMax) return false;
    this.#advertised.set(id, urls);
    return true;
  }

  /** the addresses of all other members, without removed ones */
  get peers(): ReadonlyMap<NodeId, PeerAddress> {
    for (const id of this.#advertised.keys()) if (this.#isRemoved(id)) this.#advertised.delete(id);
    const ids = new Set([...this.#listed.keys(), ...this.#advertised.keys()]);
    ids.delete(this.#own);
    return new Map([...ids].map((id) => [id, { id, urls: this.#urlsOf(id) }]));
  }

  #urlsOf(id: NodeId): readonly string[] {
    const listed = this.#listed.get(id)?.urls ?? [];
    const advertisedUrls = this.#advertised.get(id) ?? [];
    return [...listed, ...advertisedUrls.filter((url) => !listed.includes(url))];
  }
}
