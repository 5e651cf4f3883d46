import { decodeConfChange } from '../core/conf-change-codec.ts';
import type { LogIndex, Message, RawNodeApi } from '../core/types.ts';
import type { LogWindow } from './log/log-window.ts';
import type { StateMachine } from './types.ts';
import type { Wal } from './wal/wal.ts';

/** once the in-memory log reaches this size, new entries are refused until all committed ones are applied */
const logBytesMax = 256 * 1024 * 1024;
/** once this many writes wait for the disk, appends are refused, even empty ones, whose responses also queue */
const queuedWritesMax = 10_000;

export interface MessageGateHost {
  readonly raw: Pick<RawNodeApi, 'role' | 'status'>;
  readonly stateMachine: Pick<StateMachine, 'admitsConfChange'>;
  readonly window: Pick<LogWindow, 'bytes'>;
  readonly wal: Pick<Wal, 'queued'>;
  readonly applied: () => LogIndex;
  /** true if this process has just resumed from a suspension, in which case queued messages may be stale */
  readonly hasJustSlept: () => boolean;
}

/** Drops incoming messages for reasons outside the Raft core: memory use, a state machine veto, or a process pause. */
export class MessageGate {
  readonly #host: MessageGateHost;

  constructor(host: MessageGateHost) {
    this.#host = host;
  }

  admits(message: Message): boolean {
    switch (message.type) {
      case 'app':
        return this.#hasRoomFor(message);
      case 'prop':
        return this.#stateMachineAdmits(message);
      case 'timeout-now':
        // if this process was suspended, the request is stale: the leader has since aborted the leadership transfer
        return !this.#host.hasJustSlept();
      default:
        return true;
    }
  }

  /**
   * A follower with a stuck state machine or disk must stop accepting entries. More entries would fill its memory, and
   * make its log on disk too large to load. The leader sends refused entries again later.
   */
  #hasRoomFor({ entries = [] }: Message): boolean {
    const { raw, wal, window, applied } = this.#host;
    if (wal.queued >= queuedWritesMax) return false;
    return entries.length === 0 || window.bytes < logBytesMax || applied() >= raw.status().commit;
  }

  /**
   * A leader appends a configuration change only if its state machine approves. The approval still holds when the
   * change is applied, because the core accepts no change while an earlier one is unapplied. A follower forwards the
   * proposal unchecked, because the leader will check it.
   */
  #stateMachineAdmits({ entries = [] }: Message): boolean {
    const { raw, stateMachine } = this.#host;
    if (raw.role !== 'leader' || stateMachine.admitsConfChange === undefined) return true;
    try {
      return entries.every(
        ({ type, data }) => type !== 'conf-change' || stateMachine.admitsConfChange!(decodeConfChange(data)),
      );
    } catch (error) {
      if (error instanceof RangeError) return false; // not a configuration change that we can read
      throw error;
    }
  }
}
