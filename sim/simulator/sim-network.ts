import type { Message, NodeId } from '../../raft/core/types.ts';
import type { TransportEvents } from '../../raft/runtime/transport/transport.ts';
import type { Method } from '../../wire/grpc/server.ts';
import type { EventQueue, ProcessLifetime } from './event-queue.ts';
import { healthyLink, SimPath } from './sim-path.ts';
import { randomStream } from './sim-random.ts';
import type { Endpoint, LinkFaults, Place, SimNetworkControl } from './types.ts';

export const peerUrl = (place: Place): string => `http://n${place}:2380`;
export const clientUrl = (place: Place): string => `http://n${place}:2379`;

/** A member's transport, as the network and the other members see it. `SimTransport` implements it. */
export interface PeerPort {
  readonly place: Place;
  readonly life: ProcessLifetime;
  readonly clusterId: string;
  readonly events: TransportEvents;
  readonly methods: ReadonlyMap<string, Method>;
  isMember(clusterId: string, id: NodeId): boolean;
  hasRemoved(id: NodeId): boolean;
  called(id: NodeId, urls: readonly string[]): void;
  receive(messages: readonly Message[]): void;
  lanesTo(place: Place): Iterable<{ targetEnded(target: PeerPort): void; targetReplaced(target: PeerPort): void }>;
}

/** The simulated network: a one-way path from each member or client to each other one, and the listening servers. */
export class SimNetwork implements SimNetworkControl {
  readonly queue: EventQueue;
  /** true if messages are encoded and decoded, as on a real connection */
  readonly encode: boolean;
  /** the snapshots in transit */
  readonly transfers = new Set<{ touches(transport: PeerPort): boolean; reset(): void }>();
  messagesSent = 0;
  snapshotBreaks = 0;
  readonly #seed: number;
  readonly #paths = new Map<Endpoint, Map<Endpoint, SimPath>>();
  readonly #listening = new Map<Place, PeerPort>();
  readonly #transports = new Set<PeerPort>();
  /** machines without power; attempts to connect to them get no reply, not even a refusal */
  readonly #dark = new Set<Place>();
  readonly #places = new Map<string, Place>();
  /** faults set for an individual link; on that link they override `#peerFaults` */
  readonly #linkFaults = new Map<SimPath, LinkFaults>();
  #peerFaults = healthyLink;
  #clientFaults = healthyLink;

  constructor(queue: EventQueue, seed: number, encode: boolean) {
    this.queue = queue;
    this.#seed = seed;
    this.encode = encode;
  }

  path(from: Endpoint, to: Endpoint): SimPath {
    const pathsByTarget = this.#paths.getOrInsertComputed(from, () => new Map());
    let path = pathsByTarget.get(to);
    if (path === undefined) {
      const between = typeof from === 'number' && typeof to === 'number';
      const random = randomStream(this.#seed, `path/${from}>${to}`);
      path = new SimPath(this.queue, random, from, to, between ? this.#peerFaults : this.#clientFaults);
      pathsByTarget.set(to, path);
    }
    return path;
  }

  addPlace(place: Place): void {
    this.#places.set(peerUrl(place), place);
  }

  placeOf(url: string): Place | undefined {
    return this.#places.get(url);
  }

  isDark(place: Place): boolean {
    return this.#dark.has(place);
  }

  listen(transport: PeerPort): void {
    this.#dark.delete(transport.place);
    this.#listening.set(transport.place, transport);
    this.#transports.add(transport);
    for (const other of this.#transports)
      for (const lane of other.lanesTo(transport.place)) lane.targetReplaced(transport);
  }

  listening(place: Place): PeerPort | undefined {
    return this.#listening.get(place);
  }

  /** Called when a transport closes, or its process ends. */
  leave(transport: PeerPort, silently: boolean): void {
    if (this.#listening.get(transport.place) === transport) this.#listening.delete(transport.place);
    this.#transports.delete(transport);
    for (const transfer of this.transfers) if (transfer.touches(transport)) transfer.reset();
    const notified = silently ? [] : this.#transports;
    for (const other of notified) for (const lane of other.lanesTo(transport.place)) lane.targetEnded(transport);
    if (!silently) return;
    this.#dark.add(transport.place);
    for (const path of this.#towards(transport.place)) path.suspect(() => true);
  }

  /** Called when a process is paused. Unless it resumes in time, connections to it end by keep-alive timeout. */
  paused(transport: PeerPort): void {
    for (const path of this.#towards(transport.place))
      path.suspect(() => transport.life.alive && transport.life.paused);
  }

  setPeerFaults(faults: Partial<LinkFaults>): void {
    this.#peerFaults = { ...healthyLink, ...faults };
    for (const path of this.#everyPath()) {
      if (isPeerPath(path)) path.faults = this.#linkFaults.get(path) ?? this.#peerFaults;
    }
  }

  setLinkFaults(from: Place, to: Place, faults: Partial<LinkFaults> | undefined): void {
    const path = this.path(from, to);
    if (faults === undefined) this.#linkFaults.delete(path);
    else this.#linkFaults.set(path, { ...healthyLink, ...faults });
    path.faults = this.#linkFaults.get(path) ?? this.#peerFaults;
  }

  setClientFaults(faults: Partial<LinkFaults>): void {
    this.#clientFaults = { ...healthyLink, ...faults };
    for (const path of this.#everyPath()) if (!isPeerPath(path)) path.faults = this.#clientFaults;
  }

  block(from: Endpoint, to: Endpoint): void {
    this.path(from, to).block();
    // connections that `to` opened get no responses from `from`, so they also end by keep-alive timeout
    this.path(to, from).suspect(() => this.path(from, to).blocked);
  }

  unblock(from: Endpoint, to: Endpoint): void {
    this.path(from, to).unblock();
  }

  partition(a: readonly Endpoint[], b: readonly Endpoint[], { oneWay = false }: { oneWay?: boolean } = {}): void {
    for (const from of a) {
      for (const to of b) {
        this.block(from, to);
        if (!oneWay) this.block(to, from);
      }
    }
  }

  clog(from: Place, to: Place, forMs: number): void {
    this.path(from, to).clog(forMs);
  }

  reset(a: Place, b: Place): void {
    const connections = new Set([...this.path(a, b).connections, ...this.path(b, a).connections]);
    for (const connection of connections) connection.reset();
  }

  setSnapshotBreaks(chance: number): void {
    this.snapshotBreaks = chance;
  }

  heal(): void {
    this.#linkFaults.clear();
    this.setPeerFaults({});
    this.setClientFaults({});
    this.snapshotBreaks = 0;
    for (const path of this.#everyPath()) {
      path.unclog();
      path.unblock();
    }
  }

  *#towards(place: Place): Generator<SimPath> {
    for (const path of this.#everyPath()) if (path.to === place) yield path;
  }

  *#everyPath(): Generator<SimPath> {
    for (const pathsByTarget of this.#paths.values()) yield* pathsByTarget.values();
  }
}

const isPeerPath = ({ from, to }: SimPath): boolean => typeof from === 'number' && typeof to === 'number';
