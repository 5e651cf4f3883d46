import { alarmAction, alarmKind } from '../state-machine/alarms.ts';
import { idToBigint, idToHex } from '../options/member-ids.ts';
import type { MemberContext } from '../driver/member-context.ts';
import { waitForCleanup } from '../driver/wait-for-cleanup.ts';
import type { MemberHash } from '../driver/ask-peer.ts';
import { compare, type Verdict } from './verdict.ts';
import type { CorruptionCheckTimes } from '../options/member-options.ts';

/** a compaction during the comparison makes the hashes incomparable, so we retry */
const attemptsMax = 3;
const peerWaitMs = 5000;
const contactEveryMs = 1000;
/** a peer that has just connected may not answer yet, so it counts as new for this long */
const newContactMs = 3000;
/** the member id that means all members. As in etcd, an alarm has this id if no majority agrees on a hash */
const everybody = '0'.repeat(16);

/**
 * Finds members that applied the same log but have different data, which indicates a damaged disk or a bug. The leader
 * asks the others for their hash at the leader's revision. It logs the members that differ from the majority, and
 * raises the CORRUPT alarm for them. Then no member accepts writes until an operator has replaced the member and
 * disarmed the alarm.
 */
export class CorruptionCheck {
  readonly #context: MemberContext;
  #checking = false;
  #checkedCompaction = -1;
  /** when the last check began; -Infinity until this member has checked as the current leader */
  #checkedAtMs = -Infinity;

  constructor(context: MemberContext) {
    this.#context = context;
  }

  start({ everyMs, afterCompactionEveryMs }: CorruptionCheckTimes): () => void {
    const { clock, stateMachine } = this.#context;
    const stops: (() => void)[] = [];
    if (everyMs > 0) {
      stops.push(
        clock.every(everyMs, () => void this.#maybeCheck()),
        clock.every(contactEveryMs, () => this.#maybeCheckNewContacts()),
      );
    }
    if (afterCompactionEveryMs > 0) {
      stops.push(
        clock.every(afterCompactionEveryMs, () => {
          if (stateMachine.state.mvcc.compactRevision > this.#checkedCompaction) void this.#maybeCheck();
        }),
      );
    }
    return () => {
      for (const stop of stops) stop();
    };
  }

  /**
   * Checks after an election, and when a peer has connected. A peer that was started from an old copy of its data and
   * ran alone can have different entries under the leader's terms and indexes. Raft does not notice that.
   */
  #maybeCheckNewContacts(): void {
    const { node, stateMachine, clock } = this.#context;
    if (node.standing.role !== 'leader') {
      this.#checkedAtMs = -Infinity;
      return;
    }
    const newMs = clock.monotonicMs() - this.#checkedAtMs + newContactMs;
    if ([...stateMachine.state.members.keys()].some((id) => (node.connectedMs(id) ?? Infinity) < newMs))
      void this.#maybeCheck();
  }

  async #maybeCheck(): Promise<void> {
    const { node, stateMachine, log, clock } = this.#context;
    const alone = stateMachine.state.members.size < 2;
    if (this.#checking || alone || node.status().role !== 'leader' || stateMachine.state.mvcc.revision === 1) return;
    this.#checking = true;
    this.#checkedAtMs = clock.monotonicMs();
    try {
      await this.check();
    } catch (error) {
      log.warn({ err: error }, 'could not compare the data of the members');
    } finally {
      this.#checking = false;
    }
  }

  /** Runs one pass on the leader. Resolves with the result after it has raised the necessary alarms. */
  async check(): Promise<Verdict> {
    const { stateMachine, log } = this.#context;
    for (let attempt = 1; ; attempt++) {
      await waitForCleanup(this.#context);
      const { own, verdict } = await compare(
        this.#context.node.id,
        () => stateMachine.state,
        (hash) => this.#ask(hash),
      );
      const members = stateMachine.state.members.size;
      if (verdict.kind !== 'same') {
        await this.#raise(verdict, own);
        return verdict;
      }
      const whole = verdict.checked === members;
      if (whole || attempt === attemptsMax) {
        const { revision, compactRevision } = own;
        log.debug({ revision, compactRevision, checked: verdict.checked, members }, 'the members have the same data');
        if (whole) this.#checkedCompaction = compactRevision;
        return verdict;
      }
    }
  }

  async #ask({ id: own, revision, compactRevision }: MemberHash): Promise<MemberHash[]> {
    const { stateMachine, askPeer, clusterId } = this.#context;
    const others = [...stateMachine.state.members.keys()].filter((id) => id !== own);
    const request = { clusterId: idToHex(clusterId), revision, compactRevision, waitMs: peerWaitMs };
    const answers = await Promise.all(others.map((id) => askPeer.hash(id, request)));
    return answers.filter((answer) => answer !== undefined);
  }

  async #raise(verdict: Exclude<Verdict, { kind: 'same' }>, { revision, compactRevision }: MemberHash): Promise<void> {
    const { stateMachine, log, proposer } = this.#context;
    const nameOf = (id: string): string => stateMachine.state.members.get(id)?.name ?? '';
    const at = { revision, compactRevision };
    if (verdict.kind === 'odd') {
      for (const id of verdict.members) {
        log.error(
          { member: id, name: nameOf(id), ...at },
          `the data of member ${id} (${nameOf(id)}) differs from the majority`,
        );
      }
    } else {
      const groups = verdict.groups.map((group) => group.map((id) => `${id} (${nameOf(id)})`));
      log.error({ groups, ...at }, 'the data of the members differs, and no majority agrees on it');
    }
    for (const id of verdict.kind === 'odd' ? verdict.members : [everybody]) {
      if (stateMachine.state.alarms.has(`${id}/${alarmKind.corrupt}`)) continue;
      const alarm = { action: alarmAction.activate, memberID: idToBigint(id), alarm: alarmKind.corrupt };
      await proposer.submit({ alarm });
    }
  }
}
