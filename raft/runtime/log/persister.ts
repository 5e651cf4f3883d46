import { asError } from '../../../base/message-of.ts';
import type { LogIndex, Message, Ready, SnapshotMeta } from '../../core/types.ts';
import type { Applier } from '../applier.ts';
import type { LazyCommit } from '../lazy-commit.ts';
import type { LogCompactor } from './log-compactor.ts';
import type { MemberParts } from '../member-parts.ts';

export interface PersisterHost {
  readonly parts: Pick<MemberParts, 'recovered' | 'window' | 'raw' | 'log' | 'faultPoint'>;
  readonly applier: Applier;
  readonly compactor: LogCompactor;
  readonly commit: LazyCommit;
  /** runs `action`, which calls into the Raft core. Afterwards, processes the core's Ready if there is one */
  readonly enter: (action: () => void) => void;
  /** sends to another member, or to this one */
  readonly send: (message: Message) => void;
  readonly onRestored: () => void;
  readonly onFailed: (error: Error) => void;
}

/** Writes a Ready to disk. Then sends the messages that had to wait for the write, and restores any snapshot. */
export class Persister {
  readonly #host: PersisterHost;
  /** the chain of restores; resolves when the last one has ended and removed the files that it outdates */
  #restores: Promise<void> = Promise.resolve();
  /** the index of the newest snapshot that the state machine has restored */
  #restoredTo: LogIndex = 0;
  /** the index of the newest snapshot that replaced the log */
  #resetTo: LogIndex = 0;

  constructor(host: PersisterHost) {
    this.#host = host;
  }

  get isRestoring(): boolean {
    return this.#restoredTo < this.#resetTo;
  }

  persist(ready: Ready): void {
    const { snapshot, entries, mustSync, afterAppend } = ready;
    const { parts, commit, compactor, enter } = this.#host;
    const hardState = commit.hardStateToWrite(ready);
    if (snapshot === undefined && entries.length === 0 && hardState === undefined && afterAppend.length === 0) return;
    if (snapshot !== undefined) compactor.pause();
    const logStart = snapshot && { index: snapshot.index, term: snapshot.term };
    const mark = snapshot && logStart && { kind: 'reset' as const, ...snapshot, logStart };
    parts.recovered.wal.append({ mark, entries, hardState }, mustSync, () => {
      enter(() => this.#persisted({ snapshot, entries, afterAppend }));
    });
  }

  /** Resolves when no restore is under way. */
  stop(): Promise<void> {
    return this.#restores;
  }

  #persisted({ snapshot, entries, afterAppend }: Pick<Ready, 'snapshot' | 'entries' | 'afterAppend'>): void {
    const { parts, send } = this.#host;
    const { window, raw } = parts;
    if (snapshot !== undefined) {
      window.applySnapshot(snapshot);
      this.#resetTo = snapshot.index;
      this.#restores = this.#restores.then(() => this.#restore(snapshot));
    }
    const last = entries.at(-1);
    if (last !== undefined) {
      window.append(entries);
      raw.appended(last.index, last.term);
    }
    for (const message of afterAppend) send(message);
  }

  /**
   * Restores the state machine from a received snapshot. The snapshot file and its record in the WAL are already
   * durable, so after a crash the next start repeats the restore.
   */
  async #restore(meta: SnapshotMeta): Promise<void> {
    const { parts, applier, compactor, enter } = this.#host;
    const { recovered, log, faultPoint, raw } = parts;
    try {
      if (meta.index < this.#resetTo) {
        compactor.resume();
        return; // a newer snapshot has arrived
      }
      await faultPoint?.('raftBeforeApplySnap');
      await applier.restore(meta, async () => (await recovered.snapshots.load(meta.index)).chunks);
      await faultPoint?.('raftAfterApplySnap');
      log.info({ index: meta.index, term: meta.term }, 'restored the state machine from a snapshot');
      this.#restoredTo = meta.index;
      compactor.resume();
      enter(() => raw.snapshotRestored(meta.index));
      this.#host.onRestored();
      await recovered.wal.releaseTo(meta.index);
      await recovered.snapshots.prune(meta.index);
    } catch (error) {
      this.#host.onFailed(asError(error));
    }
  }
}
