import { type RaftNode, RaftUnavailableError } from '../../../raft/runtime/types.ts';
import { etcdError, toGrpcError } from '../state-machine/errors.ts';

/**
 * Makes reads linearizable: it delays a read until this member has applied all earlier commits. Without a leader, it
 * waits for one up to the request timeout.
 *
 * We never retry a read here, because the Raft node resends lost ReadIndex requests itself. Each retry would get a
 * newer read index, so a member that always lags behind the leader would never reach it.
 */
export class ReadBarrier {
  readonly #node: RaftNode;
  readonly #timeoutMs: number;

  constructor(node: RaftNode, timeoutMs: number) {
    this.#node = node;
    this.#timeoutMs = timeoutMs;
  }

  wait(): Promise<void> {
    return this.at(() => {});
  }

  /** Waits, then runs `read`. It is not an async method, so that each read allocates only one promise. */
  at<T>(read: () => T | Promise<T>): Promise<T> {
    return this.#node.readBarrier(this.#timeoutMs).then(read, refuse);
  }
}

function refuse(error: unknown): never {
  // etcd also reports a read that found no leader as a timeout
  const foundNoLeader = error instanceof RaftUnavailableError && error.kind === 'no-leader';
  throw foundNoLeader ? etcdError('timeout') : toGrpcError(error);
}
