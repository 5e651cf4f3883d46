import { sleep, systemClock } from '../../base/clock.ts';
import { GrpcError, grpcCode } from '../../wire/grpc/server.ts';
import type { AlarmMember, Member, StatusResponse } from '../../wire/proto/etcd-types.ts';
import { callEtcd } from '../../store/etcd/client/call-etcd.ts';
import { alarmAction, alarmKind } from '../../store/etcd/state-machine/alarms.ts';
import { longWaits } from '../../base/time/long-wait.ts';
import { UserError } from '../../base/user-error.ts';
import { requireOwnStore } from '../state/config/external-store.ts';
import type { Layout } from '../state/layout/layout.ts';
import { explainRefusal } from './store-refusal.ts';
import { localStoreConnector, type ReachedMember, type StoreConnector } from './store-connector.ts';

const callTimeoutMs = 8000;
const pauseMs = 200;
/** How long to retry. It must be well above 5 s: the store adds a learner only after 5 s of stable peer connections. */
const defaultTimeoutMs = 30_000;
/**
 * How long to wait for a learner that makes no progress. The timeout is long, because a learner shows no progress while
 * it receives a snapshot.
 */
const catchUpTimeoutMs = 600_000;

export const hexId = (id: bigint): string => id.toString(16).padStart(16, '0');

type Placed = Pick<ReachedMember, 'peerUrl'>;

interface Answer {
  readonly member: ReachedMember;
  readonly status: StatusResponse;
}

const isAt = ({ peerURLs }: Member, urls: readonly string[]): boolean => peerURLs.some((url) => urls.includes(url));

export const memberOf = (members: readonly Member[], { peerUrl }: Placed): Member | undefined =>
  members.find((member) => isAt(member, [peerUrl]));

const call = <Res>(member: ReachedMember, method: string, request: object, metadata = {}): Promise<Res> =>
  member.call((client) => callEtcd<Res>(client, method, request, callTimeoutMs, metadata));

const unavailable = (why: string): GrpcError => new GrpcError(grpcCode.unavailable, why);

/** True for errors after which a later call or another replica may succeed. */
const isTransient = ({ code, message }: GrpcError): boolean =>
  code === grpcCode.unavailable ||
  code === grpcCode.deadlineExceeded ||
  /not supported for learner|in sync with leader|not leader/.test(message);

/**
 * Manages the members of a store through any member that answers. Each method is safe to repeat after an interruption.
 */
export class StoreAdmin {
  readonly #reach: StoreConnector;
  readonly #timeoutMs: number;

  /** If `store` is a Layout, the admin connects to its replicas through `localStoreConnector`. */
  constructor(store: Layout | StoreConnector, timeoutMs = defaultTimeoutMs) {
    this.#timeoutMs = timeoutMs;
    if ('config' in store) requireOwnStore(store.config, 'managing members', 'Use `etcdctl member`');
    this.#reach = 'config' in store ? localStoreConnector(store) : store;
  }

  async list(): Promise<Member[]> {
    const { members } = await this.#call<{ members: Member[] }>('MemberList', { linearizable: true });
    return members;
  }

  async addLearner(peerUrl: string): Promise<Member> {
    try {
      const request = { peerURLs: [peerUrl], isLearner: true };
      return (await this.#call<{ member: Member }>('MemberAdd', request)).member;
    } catch (error) {
      // an earlier call may have succeeded although its answer was lost
      const added = (await this.list()).find(({ peerURLs, name }) => name === '' && peerURLs.includes(peerUrl));
      if (added !== undefined) return added;
      throw error;
    }
  }

  /** Removes a member. `replica` is the one being removed, so it gets the request only if all other replicas fail. */
  async remove(ID: bigint, replica?: Placed): Promise<void> {
    try {
      await this.#call('MemberRemove', { ID }, replica);
    } catch (error) {
      if ((await this.list()).some((member) => member.ID === ID)) throw error;
    }
  }

  async #alarms(): Promise<AlarmMember[]> {
    return (await this.call<{ alarms: AlarmMember[] }>('Maintenance/Alarm', { action: alarmAction.get })).alarms;
  }

  /** Returns those of the members whose data differs from that of the others, according to the alarm CORRUPT. */
  async differing<Place extends Placed>(places: readonly Place[]): Promise<Place[]> {
    const ids = (await this.#alarms()).filter(({ alarm }) => alarm === alarmKind.corrupt).map((each) => each.memberID);
    const members = ids.length === 0 ? [] : (await this.list()).filter(({ ID }) => ids.includes(ID));
    return places.filter((place) => memberOf(members, place));
  }

  /** Clears the alarms of removed members. CORRUPT would otherwise outlast the member whose data differed. */
  async disarmFormerMembers(): Promise<void> {
    const alarms = await this.#alarms();
    if (alarms.length === 0) return;
    const members = await this.list();
    // keep alarms with the member ID 0, which means that no majority agrees on the data
    for (const alarm of alarms.filter(({ memberID }) => memberID !== 0n && !members.some(({ ID }) => ID === memberID)))
      await this.call('Maintenance/Alarm', { action: alarmAction.deactivate, ...alarm });
  }

  /** Promotes a learner when it has caught up. */
  async promote(ID: bigint): Promise<void> {
    try {
      await this.#call('MemberPromote', { ID });
    } catch (error) {
      if (!(await this.list()).some((member) => member.ID === ID && !member.isLearner)) throw error;
    }
  }

  /**
   * Promotes the learners with these peer URLs when all have caught up. The `StoreConnector` must know them. The order
   * matters: after the first promotion, the majority may need that member, so a machine that is just joining goes last.
   */
  async promoteTogether(peerUrls: readonly string[]): Promise<void> {
    const members = await this.list();
    const learners = peerUrls
      .flatMap((peerUrl) => memberOf(members, { peerUrl }) ?? [])
      .filter(({ isLearner }) => isLearner);
    const { raftIndex } = (await this.#repeat(() => this.#leader())).status;
    for (const learner of learners) await this.#untilApplied(learner, raftIndex);
    for (const { ID } of learners) await this.promote(ID);
  }

  /**
   * Makes a voter with one of these peer URLs the leader, unless one leads already.
   * Resolves with true if the leader has changed.
   */
  async handOver(toPeerUrls: readonly string[]): Promise<boolean> {
    let hasMoved = false;
    return this.#repeat(async () => {
      const { member: leader, all } = await this.#leader();
      if (toPeerUrls.includes(leader.peerUrl)) return hasMoved;
      const [next] = all
        .filter(({ member, status }) => toPeerUrls.includes(member.peerUrl) && !status.isLearner)
        .sort((a, b) => b.status.raftIndex - a.status.raftIndex);
      if (next === undefined) throw unavailable('no other voter answers');
      hasMoved = true;
      await call(leader, 'Maintenance/MoveLeader', { targetID: next.status.header?.memberId });
      return true;
    });
  }

  /** Waits until the member has applied the log up to `index`. The timeout resets whenever it makes progress. */
  async #untilApplied(learner: Member, index: number): Promise<void> {
    const name = learner.name || learner.peerURLs.join();
    for (let applied = -1; applied < index;) {
      const before = applied;
      applied = await this.#repeat(async () => {
        const reached = this.#reach.members().find(({ peerUrl }) => isAt(learner, [peerUrl]));
        if (reached === undefined) throw new UserError(`${name} is not running`);
        const { raftAppliedIndex } = await call<StatusResponse>(reached, 'Maintenance/Status', {});
        if (raftAppliedIndex <= before) throw unavailable(`${name} is not catching up with the leader`);
        return raftAppliedIndex;
      }, catchUpTimeoutMs);
    }
  }

  async #leader(): Promise<Answer & { readonly all: readonly Answer[] }> {
    const ask = async (member: ReachedMember): Promise<Answer> => ({
      member,
      status: await call<StatusResponse>(member, 'Maintenance/Status', {}),
    });
    const all = (await Promise.all(this.#reach.members().map((member) => ask(member).catch(() => [])))).flat();
    const [leader] = all
      .filter(({ status }) => status.leader === status.header?.memberId)
      .sort((a, b) => b.status.raftTerm - a.status.raftTerm);
    if (leader === undefined) throw unavailable('the store has no leader');
    return { ...leader, all };
  }

  #call<Res>(method: string, request: object, last?: Placed): Promise<Res> {
    return this.call(`Cluster/${method}`, request, last);
  }

  /** Calls a method of etcd's API, such as `KV/Range`. It retries, so the store may receive the call twice. */
  call<Res>(method: string, request: object, last?: Placed): Promise<Res> {
    const isLast = ({ peerUrl }: ReachedMember): number => Number(peerUrl === last?.peerUrl);
    return this.#repeat(async () => {
      let lastError: Error = new UserError('no replica is running; start them with `kuorum up`');
      const members = this.#reach.members().toSorted((a, b) => isLast(a) - isLast(b));
      for (const member of members) {
        try {
          // `hasleader` makes a member without a leader refuse at once, so that we can ask the next member
          return await call<Res>(member, method, request, member === members.at(-1) ? {} : { hasleader: 'true' });
        } catch (error) {
          if (!(error instanceof GrpcError && isTransient(error))) throw error;
          lastError = error;
        }
      }
      throw lastError;
    });
  }

  /** Retries `attempt` while its errors are transient. */
  #repeat<T>(attempt: () => Promise<T>, limitMs = this.#timeoutMs): Promise<T> {
    const deadlineMs = systemClock.monotonicMs() + limitMs;
    let lastError = '';
    const repeat = async (): Promise<T> => {
      for (; ; await sleep(pauseMs)) {
        try {
          return await attempt();
        } catch (error) {
          if (!(error instanceof GrpcError)) throw error;
          const explained = explainRefusal(error.message);
          const reason = isTransient(error) ? this.#reach.obstacle() : explained;
          if (reason !== undefined) throw new UserError(reason, 1, { cause: error });
          if (systemClock.monotonicMs() >= deadlineMs) throw new UserError(`after ${limitMs / 1000} s, ${explained}`);
          lastError = ` (${error.message.replace('etcdserver: ', '')})`;
        }
      }
    };
    // tell the user about a long wait, except in background calls. We recognize those by a timeout below the default
    return limitMs < defaultTimeoutMs ? repeat() : longWaits.during(() => `the store${lastError}`, repeat());
  }
}
