import { sleep, systemClock } from '../../base/clock.ts';
import { GrpcError, grpcCode } from '../../wire/grpc/server.ts';
import type { Member } from '../../wire/proto/etcd-types.ts';
import { callEtcd } from '../../store/etcd/client/call-etcd.ts';
import { UserError } from '../../base/user-error.ts';
import { callMember } from './call-member.ts';
import type { Layout, ReplicaPlace } from '../layout/layout.ts';
import { stateOf } from '../processes/processes.ts';
import { missingMajority } from './majority.ts';

const callTimeoutMs = 8000;
const pauseMs = 200;
/** Long enough for a learner, and for a member, which counts as healthy only after a connection of 5 s. */
const timeoutMs = 30_000;

export const hexId = (id: bigint): string => id.toString(16).padStart(16, '0');

/** True for errors after which a later call or another replica may succeed. */
const passing = ({ code, message }: GrpcError): boolean =>
  code === grpcCode.unavailable ||
  code === grpcCode.deadlineExceeded ||
  /not supported for learner|in sync with leader/.test(message);

/** Manages the members of a local cluster's store through any replica that answers. */
export class StoreAdmin {
  readonly #layout: Layout;

  constructor(layout: Layout) {
    this.#layout = layout;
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

  /** `replica` is the member's own replica, which is called last. */
  async remove(ID: bigint, replica?: ReplicaPlace): Promise<void> {
    try {
      await this.#call('MemberRemove', { ID }, replica);
    } catch (error) {
      if ((await this.list()).some((member) => member.ID === ID)) throw error;
    }
  }

  /** Promotes a learner when it has caught up. */
  async promote(ID: bigint): Promise<void> {
    try {
      await this.#call('MemberPromote', { ID });
    } catch (error) {
      if (!(await this.list()).some((member) => member.ID === ID && !member.isLearner)) throw error;
    }
  }

  async #call<Res>(method: string, request: object, last?: ReplicaPlace): Promise<Res> {
    const deadlineMs = systemClock.monotonicMs() + timeoutMs;
    for (;;) {
      let trouble: GrpcError | undefined;
      for (const replica of this.#running(last)) {
        try {
          return await callMember(this.#layout, replica, (client) =>
            callEtcd<Res>(client, `Cluster/${method}`, request, callTimeoutMs),
          );
        } catch (error) {
          if (!(error instanceof GrpcError)) throw error;
          trouble = error;
          if (!passing(trouble)) throw new UserError(trouble.message, 1, { cause: error });
        }
      }
      if (trouble === undefined) throw new UserError('no replica is running; start them with `kuorum up`');
      const missing = missingMajority(this.#layout);
      if (missing !== undefined) {
        const lost = 'or, if their data is permanently lost, run `kuorum down` and `kuorum recover`';
        throw new UserError(`${missing}; ${lost}`, 1, { cause: trouble });
      }
      if (systemClock.monotonicMs() >= deadlineMs) {
        throw new UserError(`${trouble.message} (tried for ${timeoutMs / 1000} s; see \`kuorum status\`)`);
      }
      await sleep(pauseMs);
    }
  }

  #running(last: ReplicaPlace | undefined): ReplicaPlace[] {
    const running = this.#layout.replicas.filter(({ name }) => stateOf(this.#layout, name).state === 'running');
    return [...running.filter((r) => r !== last), ...running.filter((r) => r === last)];
  }
}
