import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { type Random, seededRandom } from '../../../base/random.ts';
import { MemoryBackend } from '../../backend/memory-backend.ts';
import { type MemberIdentity, checkOwner, identifyMember } from './member-identity.ts';
import { newMemberId } from '../options/member-ids.ts';
import { applyChange } from '../state-machine/member-change.ts';
import { type EtcdMemberOptions, bootstrapOf } from '../options/member-options.ts';
import type { CallPeer } from '../driver/ask-peer.ts';
import { membersPath, peerMethods, type ClusterInfo } from './peer-service.ts';
import { identityKey, jsonValue, namedKey } from '../state-machine/records.ts';
import { restoredIdentity } from '../backup/restore.ts';
import type { MemberContext } from '../driver/member-context.ts';
import type { MemberRecord } from '../options/member-record.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';

const places = [0, 1, 2];
const peerUrls = places.map((i) => `http://127.0.0.1:${1000 + i}`);
const initialCluster = Object.fromEntries(places.map((i) => [`m${i}`, [peerUrls[i]!]]));

const optionsOf = (place: number, more: Partial<EtcdMemberOptions> = {}): EtcdMemberOptions => ({
  name: `m${place}`,
  dataDir: `/data/m${place}`,
  listenClientUrls: [],
  listenPeerUrls: [peerUrls[place]!],
  initialAdvertisePeerUrls: [peerUrls[place]!],
  initialCluster,
  log: silentLog,
  ...more,
});

/**
 * Models three members' data directories, and how the `kuorum` commands change them. Members start with the real
 * identifyMember, and use the real handler to answer members that join. There is no Raft log: this class tracks the
 * membership itself.
 */
class Folders {
  readonly #random: Random;
  /** true to behave like version 0.1.0, which does not tell joining members that their cluster was restored */
  readonly #like010: boolean;
  readonly #clock = new TestClock();
  #backends = places.map(() => new MemoryBackend());
  #identities: (MemberIdentity | undefined)[] = places.map(() => undefined);
  #members = new Map<string, MemberRecord>();
  #removed = new Set<string>();
  #restores = 0;

  constructor(random: Random, like010: boolean) {
    this.#random = random;
    this.#like010 = like010;
  }

  /** Starts or restarts all members, as `kuorum up` does. */
  async startAll(): Promise<void> {
    this.#identities = places.map(() => undefined);
    for (const place of places) this.#identities[place] = await this.#start(place);
    if (this.#members.size === 0) this.#members = new Map(bootstrapOf(optionsOf(0)).members);
    for (const place of places) await this.#catchUp(place);
  }

  async replace(place: number): Promise<void> {
    const old = this.#identities[place]!.memberId;
    applyChange(this.#state, { kind: 'remove', id: old });
    await this.#join(place);
  }

  /** Turns the member at `place` into a single-member cluster, and lets the others join it. */
  async recover(place: number): Promise<void> {
    const { memberId } = this.#identities[place]!;
    for (const id of this.#members.keys()) if (id !== memberId) applyChange(this.#state, { kind: 'remove', id });
    this.#identities = this.#identities.map((known, i) => (i === place ? known : undefined));
    for (const other of places) if (other !== place) await this.#join(other);
  }

  async restore(): Promise<void> {
    const salt = String(this.#restores++);
    for (const place of places) {
      const bootstrap = bootstrapOf(optionsOf(place));
      this.#backends[place] = new MemoryBackend();
      await this.#write(place, identityKey, restoredIdentity(bootstrap, 'sha256', salt));
      this.#members = new Map(bootstrap.members);
      this.#removed = new Set();
      await this.#catchUp(place);
    }
    await this.startAll();
  }

  /** Starts the member with its own data but another cluster's flags, and returns the error message. */
  refusal(place: number): Promise<string> {
    const other = { initialClusterToken: 'another' };
    return this.#start(place, other).then(
      () => 'accepted',
      (error: Error) => error.message,
    );
  }

  get clusterIds(): ReadonlySet<string | undefined> {
    return new Set(this.#identities.map((known) => known?.clusterId));
  }

  get #state() {
    return { members: this.#members, removed: this.#removed };
  }

  async #join(place: number): Promise<void> {
    this.#identities[place] = undefined;
    this.#backends[place] = new MemoryBackend();
    this.#clock.advance(1000); // ids are derived from the time in seconds
    const id = newMemberId([peerUrls[place]!], this.#clock.nowMs());
    applyChange(this.#state, { kind: 'add', id, peerUrls: [peerUrls[place]!] });
    // sometimes start twice, as if the member was killed before it caught up and then rejoined with its partial data
    const starts = 1 + this.#random.below(2);
    for (let i = 0; i < starts; i++)
      this.#identities[place] = await this.#start(place, { initialClusterState: 'vacant' });
    await this.#catchUp(place);
  }

  /** Applies the membership changes to the member's store, and publishes its client URLs. */
  async #catchUp(place: number): Promise<void> {
    const own = this.#identities[place]?.memberId;
    const known = own === undefined ? undefined : this.#members.get(own);
    if (own !== undefined && known) this.#members.set(own, { ...known, name: `m${place}`, clientUrls: ['http://c'] });
    for (const [id, member] of this.#members) await this.#write(place, namedKey('m', id), member);
    for (const id of this.#removed) {
      await this.#backends[place]!.write([{ key: namedKey('m', id), value: undefined }]);
      await this.#write(place, namedKey('g', id), true);
    }
  }

  #write(place: number, key: Uint8Array, value: unknown): Promise<void> {
    return this.#backends[place]!.write([{ key, value: jsonValue(value) }]);
  }

  #start(place: number, more: Partial<EtcdMemberOptions> = {}): Promise<MemberIdentity> {
    const backend = this.#backends[place]!;
    return identifyMember({ options: optionsOf(place, more), backend, callPeer: this.#callPeer, clock: this.#clock });
  }

  readonly #callPeer: CallPeer = (url) => {
    const running = this.#identities[peerUrls.indexOf(url)];
    if (running === undefined) return Promise.reject(new Error('connection refused'));
    const { clusterId, restoredFor } = running;
    const context = { clusterId: BigInt(`0x${clusterId}`), restoredFor, stateMachine: { state: this.#state } };
    const members = peerMethods(() => context as unknown as MemberContext).find(({ path }) => path === membersPath);
    const info = (members!.handle as () => ClusterInfo)();
    if (!this.#like010) return Promise.resolve(info);
    const { restoredFor: _, ...told } = info;
    return Promise.resolve(told);
  };
}

type Step = readonly [name: string, run: (folders: Folders) => Promise<void>];

const steps: readonly Step[] = [
  ['restore', (folders) => folders.restore()],
  ['restart', (folders) => folders.startAll()],
  ...places.map((place): Step => [`replace ${place}`, (folders) => folders.replace(place)]),
  ...places.map((place): Step => [`recover ${place}`, (folders) => folders.recover(place)]),
];

/**
 * Runs random steps, and returns the first failure. After any step, the members must be able to start as one cluster
 * with their usual flags, and must refuse to start with another cluster's flags.
 */
async function faultOf(seed: number, like010: boolean): Promise<string | undefined> {
  const random = seededRandom(seed);
  const folders = new Folders(random, like010);
  const done: string[] = [];
  try {
    await folders.startAll();
    for (let i = 0; i < 12; i++) {
      const [name, run] = steps[random.below(steps.length)]!;
      done.push(name);
      await run(folders);
      if (random.below(2) === 0) continue;
      await folders.startAll();
      if (folders.clusterIds.size !== 1) throw new Error(`members of ${[...folders.clusterIds].join(' and ')}`);
      const refusal = await folders.refusal(random.below(places.length));
      if (!/holds data of cluster [0-9a-f]{16}/.test(refusal)) throw new Error(`flags of another cluster: ${refusal}`);
    }
    return undefined;
  } catch (error) {
    return `seed ${seed}: ${done.join(', ')}: ${(error as Error).message}`;
  }
}

for (const like010 of [false, true]) {
  const who = like010 ? 'members that joined under version 0.1.0' : 'members';
  void t.test(
    `identifyMember: ${who} start again after any sequence of restore, replace, recover and restart`,
    async (t) => {
      const faults: string[] = [];
      for (let seed = 1; seed <= 60; seed++) {
        const fault = await faultOf(seed, like010);
        if (fault !== undefined) faults.push(fault);
      }
      t.strictSame(faults.slice(0, 3), []);
    },
  );
}

void t.test('checkOwner refuses a joined member only with both the name and the URLs of another member', async (t) => {
  const members = new Map(places.map((i) => [`id${i}`, { name: `m${i}`, peerUrls: [peerUrls[i]!], clientUrls: [] }]));
  const check = (name: string, url: string) => () => {
    const options = optionsOf(0, { name, initialAdvertisePeerUrls: [url], initialClusterState: 'existing' });
    checkOwner(options, { memberId: 'id0' }, members);
  };
  t.throws(check('m1', peerUrls[1]!), { message: /^\/data\/m0 holds data of member id0, and m1 is id1: / });
  t.doesNotThrow(check('m0', peerUrls[0]!));
  t.doesNotThrow(check('m1', peerUrls[0]!), 'a new name');
  t.doesNotThrow(check('m0', peerUrls[1]!), 'the URL of a member that was removed while this one was down');
});

void t.test('identifyMember accepts an initial cluster that was updated to the current members', async (t) => {
  const backend = new MemoryBackend();
  const start = (more = {}) =>
    identifyMember({ options: optionsOf(0, more), backend, callPeer: undefined, clock: new TestClock() });
  const add = (id: string, place: number) =>
    backend.write([{ key: namedKey('m', id), value: jsonValue({ peerUrls: [peerUrls[place]] }) }]);
  const { memberId, clusterId } = await start({ initialCluster: { m0: [peerUrls[0]] } });
  await add(memberId, 0);
  await add('second', 1);
  await t.rejects(start(), /holds data of cluster/);
  await add('third', 2);
  t.hasStrict(await start(), { memberId, clusterId, restoredFor: undefined });
  await t.rejects(start({ initialClusterToken: 'another' }), /holds data of cluster/);
});

void t.test('a member that cannot join names the error of each peer', async (t) => {
  const clock = new TestClock();
  const ticking = setInterval(() => clock.advance(1000), 1);
  t.teardown(() => clearInterval(ticking));
  const options = optionsOf(0, { initialClusterState: 'existing' });
  const callPeer = () => Promise.reject(new Error('unknown CA'));
  await t.rejects(
    identifyMember({ options, backend: new MemoryBackend(), callPeer, clock }),
    /:1001: unknown CA; .*:1002: unknown CA$/,
  );
});
