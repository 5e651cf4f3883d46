import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { NodeId } from '../../../raft/core/types.ts';
import type { PeerAddress, RaftNode } from '../../../raft/runtime/types.ts';
import { ChangeProposer } from './change-proposer.ts';
import type { ProposedChange } from '../state-machine/member-change.ts';
import type { MemberRecord } from '../options/member-record.ts';
import type { StoreState } from '../state-machine/store-state.ts';

/** The member was removed from its cluster. */
export class MemberRemovedError extends Error {
  override name = 'MemberRemovedError';
  constructor(id: string, dataDir: string) {
    super(
      `the member has been permanently removed from the cluster: member ${id} cannot rejoin. ` +
        `Move ${dataDir} away, empty its --wal-dir if it has one, and add a new member in its place. ` +
        'If --force-new-cluster removed it by mistake, its data may be the newest: see docs/guides/recovery.md',
    );
  }
}

export interface MembershipOptions {
  readonly id: string;
  readonly dataDir: string;
  readonly session: bigint;
  readonly timeoutMs: number;
  readonly maxLearners: number;
  readonly strictReconfigCheck: boolean;
  readonly healthyAfterMs: number;
  /** how long a removed member keeps running, because members that do not know of the removal may need its vote */
  readonly lingerMs: number;
  readonly state: () => StoreState;
  /** the members to contact while this member joins and its state is still empty */
  readonly known: ReadonlyMap<string, MemberRecord>;
  /** persists the fact that this member was removed */
  readonly keepRemoved: () => Promise<void>;
  readonly onRemoved: (error: MemberRemovedError) => void;
  readonly clock: Clock;
  readonly log: Log;
}

/** We keep the connection to a removed member for this long, so that it learns of its removal. */
const removalGraceMs = 1000;

const addressOf = ([id, { peerUrls }]: readonly [string, MemberRecord]): PeerAddress => ({ id, urls: peerUrls });

/** Watches the replicated member list, to update our peer connections and to notice when this member is removed. */
export class Membership {
  readonly options: MembershipOptions;
  readonly changes: ChangeProposer;
  #node: RaftNode | undefined;
  #peers = '';
  /** recently removed members */
  readonly #leaving = new Map<NodeId, PeerAddress>();
  #last: ReadonlyMap<string, PeerAddress> = new Map();
  #removed = false;
  readonly #stops: (() => void)[] = [];

  constructor(options: MembershipOptions) {
    this.options = options;
    this.changes = new ChangeProposer(options);
  }

  start(node: RaftNode): void {
    this.#node = node;
    this.changes.start(node);
    this.#update();
  }

  /** all members to connect to */
  get peers(): PeerAddress[] {
    const { members } = this.options.state();
    // while this member joins, its state does not list all members yet, so add those that it was given when it joined
    const known = members.has(this.options.id) ? members : new Map([...this.options.known, ...members]);
    const current = [...known].map(addressOf);
    const ids = new Set(current.map(({ id }) => id));
    return [...current, ...[...this.#leaving.values()].filter(({ id }) => !ids.has(id))];
  }

  isRemoved(id: NodeId): boolean {
    return this.options.state().removed.has(id);
  }

  changed(change?: ProposedChange): void {
    this.#update();
    if (change === undefined) return;
    const { kind, id, peerUrls, learner } = change;
    this.options.log.info({ member: id, change: kind, peerUrls, learner }, 'the membership changed');
    this.changes.applied(change);
  }

  restored(): void {
    this.#update();
    this.changes.restored();
  }

  /** Handles this member's removal. We learn of it from the Raft log, or when a peer rejects us because of it. */
  toldRemoved(): void {
    if (this.#removed) return;
    this.#removed = true;
    const { id, dataDir, log, clock, lingerMs, keepRemoved, onRemoved } = this.options;
    log.warn({ member: id }, 'this member has been removed from the cluster and will exit soon');
    const end = (): void => onRemoved(new MemberRemovedError(id, dataDir));
    keepRemoved().then(
      () => void this.#stops.push(clock.after(lingerMs, end)),
      (error: unknown) => {
        log.error({ error }, 'could not record that this member was removed');
        end();
      },
    );
  }

  stop(): void {
    this.changes.stop();
    for (const stop of this.#stops) stop();
  }

  #update(): void {
    const { clock, id, state } = this.options;
    for (const [other, address] of this.#last) {
      if (!this.isRemoved(other) || this.#leaving.has(other)) continue;
      this.#leaving.set(other, address);
      const forget = (): void => {
        this.#leaving.delete(other);
        this.#update();
      };
      this.#stops.push(clock.after(removalGraceMs, forget));
    }
    this.#last = new Map([...state().members].map((member) => [member[0], addressOf(member)]));
    const { peers } = this;
    const text = JSON.stringify(peers);
    if (this.#node !== undefined && text !== this.#peers) {
      this.#peers = text;
      this.#node.setPeers(peers);
    }
    if (this.isRemoved(id)) this.toldRemoved();
  }
}
