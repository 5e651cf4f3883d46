import type { Bug } from './bug.ts';

/** Bugs in the Raft runtime, outside the core algorithm: in the log, snapshot files, reads and restarts. */
export const runtimeBugs: readonly Bug[] = [
  {
    name: 'done-before-fdatasync',
    what: 'the log reports a write as durable before its fdatasync has ended',
    edits: [
      {
        file: 'raft/runtime/wal/wal.ts',
        find: 'if (sync) await this.#sync();',
        replace: 'if (sync) void this.#sync().catch(() => {});',
      },
    ],
  },
  {
    name: 'last-of-group-decides-sync',
    what: 'in a group of writes, only the last one decides whether to sync',
    edits: [
      {
        file: 'raft/runtime/wal/wal.ts',
        find: 'group.some((queued) => queued.sync);',
        replace: 'group.at(-1)!.sync;',
      },
    ],
  },
  {
    name: 'failed-fsync-ignored',
    what: 'the log treats a failed fsync as successful',
    edits: [
      {
        file: 'raft/runtime/wal/wal.ts',
        find: "throw new DiskError('fdatasync', this.#current.file, error);",
        replace: 'void error;',
      },
    ],
  },
  {
    name: 'synced-write-covers-all',
    what: 'the log assumes that a synchronous write also syncs earlier writes',
    edits: [
      {
        file: 'raft/runtime/wal/wal.ts',
        find: ' && this.#unsyncedFrom === this.#current.size;',
        replace: ';',
      },
    ],
  },
  {
    name: 'short-write-ignored',
    what: 'the log treats a partial write as complete',
    edits: [
      {
        file: 'raft/runtime/wal/wal.ts',
        find: 'for (let at = start; at < end;) {',
        replace: 'for (let at = start; at < end; at = end) {',
      },
    ],
  },
  {
    name: 'vote-lost-on-restart',
    what: 'a restarted member forgets its vote of the current term',
    edits: [
      {
        file: 'raft/runtime/log/log-window.ts',
        find: 'this.setHardState(hardState);',
        replace: "this.setHardState({ ...hardState, vote: '' });",
      },
    ],
  },
  {
    name: 'torn-tail-not-cut',
    what: 'a restarted member overwrites an incomplete record at the end of the log without removing it first',
    edits: [
      {
        file: 'raft/runtime/wal/open-wal.ts',
        find: 'if (droppedBytes > 0) await truncateTail(disk, end.file, end.offset);',
        replace: 'void truncateTail;',
      },
    ],
    notFound:
      'a restarted member usually overwrites all of the incomplete record before the next fault; wal.test.ts finds it',
  },
  {
    name: 'damage-taken-for-torn-tail',
    what: 'a restarted member truncates a log that is corrupt in the middle instead of refusing to start',
    edits: [
      {
        file: 'raft/runtime/wal/segment-scan.ts',
        find: '      refuseUnlessTorn(file, bytes, at, salt, record);\n',
        replace: '      void refuseUnlessTorn;\n',
      },
    ],
  },
  {
    name: 'checksum-not-checked',
    what: 'a restarted member does not verify the checksums of log records',
    edits: [
      {
        file: 'raft/runtime/wal/record.ts',
        find: "if (recordCrc(bytes, at, length, salt) !== bytes.readUInt32LE(at + 12)) return 'bad checksum';",
        replace: '',
      },
    ],
  },
  {
    name: 'overwritten-entries-come-back',
    what: 'a restarted member reads entries that a later leader had overwritten',
    edits: [
      {
        file: 'raft/runtime/wal/replay.ts',
        find: '      this.#entries.length = position;\n      this.#entries.push(entry);',
        replace: '      if (position === this.#entries.length) this.#entries.push(entry);',
      },
    ],
  },
  {
    name: 'log-cut-before-state-durable',
    what: 'a member deletes applied log entries before the state machine has made their effects durable',
    edits: [
      {
        file: 'raft/runtime/log/log-compactor.ts',
        find: 'const index = Math.min(durable, this.#applier.applied);',
        replace: 'const index = Math.max(durable, this.#applier.applied);',
      },
    ],
  },
  {
    name: 'snapshot-file-not-synced',
    what: 'the log refers to a snapshot file that was never synced',
    etcd: 'PR 11888',
    edits: [
      {
        file: 'raft/runtime/log/snapshot-store.ts',
        find: "if (this.#fsync) await withDiskError('fsync', temporary, () => handle!.sync());",
        replace: '',
      },
    ],
  },
  {
    name: 'snapshot-name-not-synced',
    what: 'a member does not sync the directory of a received snapshot file, so a crash removes the file',
    edits: [
      {
        file: 'raft/runtime/log/snapshot-store.ts',
        find: 'if (this.#fsync) await syncDir(this.#disk, this.#dir);',
        replace: '',
      },
    ],
  },
  {
    name: 'snapshot-not-in-log',
    what: 'a received snapshot replaces the state, but the log is not reset to start at the snapshot',
    etcd: 'PR 11888',
    edits: [
      {
        file: 'raft/runtime/log/persister.ts',
        find: "const mark = snapshot && logStart && { kind: 'reset' as const, ...snapshot, logStart };",
        replace: 'const mark = snapshot && logStart && undefined;',
      },
    ],
  },
  {
    name: 'read-id-used-twice',
    what: 'ReadIndex requests reuse an id, so a late answer to an old request confirms a new one',
    etcd: '20418',
    edits: [
      {
        file: 'raft/runtime/read-barrier.ts',
        find: '`${this.#contextPrefix}-${++this.#counter}`',
        replace: '`${this.#contextPrefix}-${this.#counter}`',
      },
    ],
  },
  {
    name: 'read-joins-running-round',
    what: 'a read joins a ReadIndex round that started before the read arrived',
    edits: [
      {
        file: 'raft/runtime/read-barrier.ts',
        find: 'this.#collecting.push(waiter);',
        replace: '(this.#round?.waiters ?? this.#collecting).push(waiter);',
      },
    ],
  },
  {
    name: 'read-before-applied',
    what: 'a member answers a confirmed read before it has applied the log up to the read index',
    edits: [
      {
        file: 'raft/runtime/read-barrier.ts',
        find: 'this.#confirmed.push({ index, waiters: round.waiters });',
        replace: 'this.#confirmed.push({ index: index > 0 ? 0 : index, waiters: round.waiters });',
      },
    ],
  },
  {
    name: 'configuration-lost-on-restart',
    what: 'a restarted member uses the membership as of its last log compaction, and ignores later changes',
    edits: [
      {
        file: 'raft/runtime/member.ts',
        find: 'for (const { change } of recovered.appliedChanges) raw.applyConfChange(change);',
        replace: 'void recovered.appliedChanges;',
      },
    ],
  },
  {
    name: 'applied-again-after-restart',
    what: 'a restarted member applies the whole log again, although its state already contains part of it',
    etcd: '14685',
    edits: [
      {
        file: 'raft/runtime/log/recover.ts',
        find: 'if (durable >= mark.index) return durable;',
        replace: 'if (durable >= mark.index) return mark.index;',
      },
      {
        file: 'store/etcd/state-machine/store-state-machine.ts',
        find: '      if (index <= state.appliedIndex) continue;\n',
        replace: '',
      },
      {
        file: 'store/etcd/state-machine/sessions.ts',
        find: 'if (sequence <= session.low || session.above.has(sequence)) return false;',
        replace: 'if (index > session.last && (sequence <= session.low || session.above.has(sequence))) return false;',
      },
    ],
  },
  {
    name: 'lost-read-never-asked-again',
    what: 'a member never repeats a ReadIndex request whose answer was lost',
    edits: [
      {
        file: 'raft/runtime/read-barrier.ts',
        find: '} else if (nowMs - this.#round.askedAtMs >= this.#retryMs) this.ask();',
        replace: '}',
      },
      {
        file: 'raft/runtime/read-barrier.ts',
        find: '    this.#round.waiters = this.#expire(this.#round.waiters, nowMs);\n',
        replace: '',
      },
      {
        file: 'raft/runtime/member.ts',
        find: 'this.#reads.ask();',
        replace: 'void 0;',
      },
    ],
  },
  {
    name: 'wrong-term-at-log-start',
    what: 'a compacted log records the wrong term for the entry before its first one',
    edits: [
      {
        file: 'raft/runtime/log/log-compactor.ts',
        find: 'const logStart = { index: start, term: window.term(start) };',
        replace: 'const logStart = { index: start, term: window.term(index) };',
      },
    ],
  },
  {
    name: 'segment-name-not-synced',
    what: 'a member does not sync the directory of a new log segment, so a crash removes the segment',
    edits: [
      {
        file: 'raft/runtime/wal/segment-files.ts',
        find: '    if (fsync) await syncDir(disk, dir);\n    return handle;',
        replace: '    return handle;',
      },
    ],
  },
  {
    name: 'new-segment-repeats-old-vote',
    what: 'a new log segment records the stale term and vote that the member had at startup',
    edits: [
      {
        file: 'raft/runtime/wal/wal.ts',
        find: 'if (hardState !== undefined) this.#head.hardState = hardState;',
        replace: 'void hardState;',
      },
    ],
  },
  {
    name: 'segment-removed-too-early',
    what: 'a member deletes a log segment that contains entries it still needs',
    edits: [
      {
        file: 'raft/runtime/wal/wal.ts',
        find: 'this.#segments.length > 1 && this.#segments[1]!.firstIndex <= index + 1',
        replace: 'this.#segments.length > 1 && this.#segments[0]!.firstIndex <= index + 1',
      },
    ],
  },
  {
    name: 'cut-overtakes-snapshot',
    what: 'while it installs a received snapshot, a member compacts the log at the index of its old state',
    edits: [
      {
        file: 'raft/runtime/log/log-compactor.ts',
        find: 'this.#compacting || this.#pauses > 0 || !due',
        replace: 'this.#compacting || !due',
      },
    ],
  },
  {
    name: 'restores-overlap',
    what: 'a member starts to restore a second snapshot before the first one is complete',
    edits: [
      {
        file: 'raft/runtime/log/persister.ts',
        find: 'this.#restores.then(() => this.#restore(snapshot))',
        replace: 'this.#restore(snapshot)',
      },
      {
        file: 'raft/runtime/applier.ts',
        find: 'while (this.#busy !== undefined) await this.#busy;\n    if (this.#stopped)',
        replace: 'if (this.#stopped)',
      },
    ],
  },
];
