import type { EtcdMemberOptions } from '../../store/etcd/options/member-options.ts';
import { clientUrl, peerUrl } from './sim-network.ts';
import { ClusterMember, type MemberHost } from './sim-member.ts';
import type { CrashOptions, Place, SimCluster, SimMember, StoreState } from './types.ts';

/** The log is compacted after only a few entries, so that snapshots happen often. */
const defaults: Partial<EtcdMemberOptions> = { snapshotCount: 200, catchUpEntries: 50 };

export const nameOf = (place: Place): string => `n${place}`;

/** the flag --initial-cluster for the first `size` places */
const clusterOf = (size: number): EtcdMemberOptions['initialCluster'] =>
  Object.fromEntries(Array.from({ length: size }, (_, place) => [nameOf(place), [peerUrl(place)]]));

export class Cluster implements SimCluster {
  readonly #sim: MemberHost;
  readonly members: ClusterMember[] = [];

  constructor(sim: MemberHost, size: number) {
    this.#sim = sim;
    const initialCluster = clusterOf(size);
    for (let place = 0; place < size; place++) this.#add({ initialCluster });
  }

  get running(): SimMember[] {
    return this.members.filter(({ life }) => life === 'running');
  }

  leader(): SimMember | undefined {
    let best: ClusterMember | undefined;
    for (const member of this.members) {
      const { view, paused, life } = member;
      if (view?.role !== 'leader' || paused || life !== 'running') continue;
      if (best === undefined || best.view!.term < view.term) best = member;
    }
    return best;
  }

  startAll(): void {
    for (const member of this.members) member.start();
  }

  start(place: Place): void {
    this.#at(place).start();
  }

  crash(place: Place, options?: CrashOptions): void {
    this.#at(place).crash(options);
  }

  stop(place: Place): void {
    this.#at(place).stop();
  }

  pause(place: Place): void {
    this.#at(place).pause();
  }

  resume(place: Place): void {
    this.#at(place).resume();
  }

  addMember(options: Partial<EtcdMemberOptions> = {}): Place {
    const initialCluster = clusterOf(this.members.length + 1);
    return this.#add({ initialCluster, initialClusterState: 'existing', ...options });
  }

  wipe(place: Place): void {
    this.#at(place).wipe();
  }

  stateOf(place: Place): StoreState | undefined {
    return this.#at(place).storeState;
  }

  #at(place: Place): ClusterMember {
    const member = this.members[place];
    if (member === undefined) throw new Error(`there is no member ${place}`);
    return member;
  }

  #add(more: Partial<EtcdMemberOptions> & Pick<EtcdMemberOptions, 'initialCluster'>): Place {
    const place = this.members.length;
    this.#sim.network.addPlace(place);
    const member = new ClusterMember(this.#sim, place, {
      ...defaults,
      name: nameOf(place),
      dataDir: `/data/${nameOf(place)}`,
      listenClientUrls: [clientUrl(place)],
      listenPeerUrls: [peerUrl(place)],
      initialAdvertisePeerUrls: [peerUrl(place)],
      ...this.#sim.options.member,
      ...more,
    });
    this.members.push(member);
    return place;
  }
}
