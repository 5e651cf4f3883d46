import type { Bug } from './bug.ts';

const hub = 'store/etcd/watches/watch-hub.ts';

/** Deliberate bugs in the delivery of watch events. */
export const watchBugs: readonly Bug[] = [
  {
    name: 'watch-skips-compacted',
    what: 'a watch that falls behind a compaction continues as if no events were missing',
    edits: [
      {
        file: hub,
        find: 'if (next < store.compactRevision) {',
        replace: 'if (next < 0) {',
      },
    ],
  },
  {
    name: 'watch-skips-snapshot',
    what: 'a watch misses events that arrive with a restored snapshot',
    etcd: 'PR 17612',
    edits: [
      {
        file: hub,
        find: '        if (watcher.next > this.#seen) this.#sync(watcher);\n        else this.#lag(watcher);',
        replace:
          '        outlet.lagging.delete(watcher);\n        this.#lagging.delete(watcher);\n        this.#sync(watcher);',
      },
    ],
  },
  {
    name: 'watch-repeats-after-snapshot',
    what: 'a watch goes back to its start revision after a restored snapshot',
    etcd: '15271',
    edits: [
      {
        file: hub,
        find: 'watcher.next = Math.max(watcher.next, this.#seen + 1);',
        replace: 'void this.#seen;',
      },
    ],
  },
  {
    name: 'watch-goes-back',
    what: 'a watch that fell behind goes back to its start revision and repeats events',
    etcd: '15271',
    edits: [
      {
        file: hub,
        find: 'watcher.next = Math.max(watcher.next, first);',
        replace: 'void first;',
      },
    ],
  },
  {
    name: 'slow-watch-loses-events',
    what: 'a slow watch loses the events that occur while it is blocked',
    edits: [
      {
        file: hub,
        find: 'watcher.next = Math.max(watcher.next, first);',
        replace: 'watcher.next = Math.max(watcher.next, first + 1);',
      },
    ],
  },
  {
    name: 'future-watch-gets-old-events',
    what: 'a watch from a future revision receives earlier events',
    etcd: '20221',
    edits: [
      {
        file: hub,
        find: 'if (revision >= watcher.next && watcher.wants(change))',
        replace: 'if (watcher.wants(change))',
      },
    ],
  },
  {
    name: 'progress-ahead-of-events',
    what: 'a watch reports progress before it has sent the events up to that revision',
    etcd: '15220',
    edits: [
      {
        file: hub,
        find: 'if (!outlet.progressWanted || outlet.blocked || outlet.lagging.size > 0) return;',
        replace: 'if (!outlet.progressWanted) return;',
      },
    ],
  },
  {
    name: 'revision-split',
    what: 'a watch splits the events of one revision over several responses',
    edits: [
      {
        file: 'store/etcd/services/watch-service.ts',
        find: 'fragment ? fragments(events, this.#context.limits.maxRequestBytes) : [events]',
        replace: 'fragment ? [events] : fragments(events, 1)',
      },
      {
        file: 'store/etcd/services/watch-service.ts',
        find: 'fragment || kept.length === 1 ? kept : [kept.flat()];',
        replace: 'kept;',
      },
      {
        file: 'store/etcd/services/watch-service.ts',
        find: 'fragment: more })',
        replace: 'fragment: more && fragment })',
      },
    ],
  },
  {
    name: 'previous-value-wrong',
    what: 'the event of a deletion lacks the previous value',
    edits: [
      {
        file: 'store/mvcc/history.ts',
        find: 'let before = kv.modRevision === this.#forgotten ? noPosition',
        replace: 'let before = kv.modRevision === this.#forgotten || kv.version === 0 ? noPosition',
      },
    ],
  },
  {
    name: 'previous-value-after-restart',
    what: 'after a restart, events contain the previous value of another revision',
    edits: [
      {
        file: 'store/mvcc/mvcc-store.ts',
        find: 'this.#history.forgetPrevious(meta.compactRevision);',
        replace: 'this.#history.forgetPrevious(meta.compactRevision + 1);',
      },
    ],
  },
];
