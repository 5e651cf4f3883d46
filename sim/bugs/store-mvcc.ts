import type { Bug } from './bug.ts';

const stateMachine = 'store/etcd/state-machine/store-state-machine.ts';
const mvcc = 'store/mvcc/mvcc-store.ts';

/** Deliberate bugs in the store's handling of revisions, compaction and leases. */
export const mvccBugs: readonly Bug[] = [
  {
    name: 'expired-lease-revoked-by-old-leader',
    what: 'a deposed leader that was paused revokes a lease that was renewed in the meantime',
    etcd: 'PR 17425',
    edits: [
      {
        file: 'store/etcd/leases/lessor.ts',
        find: '      await this.#options.confirm();\n      if (this.#options.leadingTerm() !== term) return;\n',
        replace: '',
      },
      {
        file: 'store/etcd/state-machine/apply.ts',
        find: 'const stale = expiry !== undefined && (expiry.term !== term || lease?.renewals !== expiry.renewals);',
        replace: 'const stale = expiry !== undefined && (lease === undefined || term === 0);',
      },
    ],
  },
  {
    name: 'expiry-by-local-clock',
    what: 'each member checks its own clock when it applies the revocation of an expired lease',
    edits: [
      {
        file: 'store/etcd/state-machine/apply.ts',
        find: 'const stale = expiry !== undefined && (expiry.term !== term || lease?.renewals !== expiry.renewals);',
        replace: 'const stale = expiry !== undefined && lease !== undefined && observer.isCurrent(id);',
      },
      {
        file: stateMachine,
        find: '      leaseEnded: (id) => this.#listener.leaseEnded(id),\n      alarmChanged',
        replace: `      leaseEnded: (id) => this.#listener.leaseEnded(id),
      isCurrent: (id) => this.#listener.isCurrent(id),
      alarmChanged`,
      },
      {
        file: 'store/etcd/member/open-member.ts',
        find: '      leaseEnded: (id) => this.#lessor.ended(id),\n',
        replace: `      leaseEnded: (id) => this.#lessor.ended(id),
      isCurrent: (id) => this.#lessor.expiresAtMs(id) > this.#platform.clock.monotonicMs(),
`,
      },
    ],
  },
  {
    name: 'leases-not-extended-by-new-leader',
    what: 'a new leader keeps expiry times that it estimated as a follower, without adding the duration of its election',
    edits: [
      {
        file: 'store/etcd/state-machine/apply.ts',
        find: '    const lease = state.mvcc.leaseRenew(command.id);\n    observer.leaseStarted(lease);',
        replace: '    const lease = state.mvcc.leaseRenew(command.id);\n    void observer;',
      },
    ],
  },
  {
    name: 'keep-alive-after-revoke',
    what: 'a keep-alive succeeds although its lease is being revoked',
    etcd: '20271',
    edits: [
      {
        file: 'store/etcd/leases/lessor.ts',
        find: `    await this.#options.confirm();
    if (this.#options.leadingTerm() !== term || this.#revoking.has(id)) return undefined;
`,
        replace: '',
      },
    ],
  },
  {
    name: 'keys-survive-their-lease',
    what: 'a renewed lease forgets its keys, so they are not deleted when it ends',
    edits: [
      {
        file: mvcc,
        find: 'const renewed: Lease = { ...lease, renewals: lease.renewals + 1 };',
        replace: 'const renewed: Lease = { ...lease, renewals: lease.renewals + 1, keys: new Set() };',
      },
    ],
  },
  {
    name: 'key-keeps-its-old-lease',
    what: 'an ending lease deletes a key that a later put has detached from it',
    edits: [
      {
        file: mvcc,
        find: 'if (leaseBefore !== 0n && leaseBefore !== lease) this.#leases.get(leaseBefore)?.keys.delete(name);',
        replace: 'void leaseBefore;',
      },
    ],
  },
  {
    name: 'txn-range-differs',
    what: 'whether a Txn can read an old revision depends on how far each member has cleaned up after a compaction',
    etcd: 'PR 21432',
    edits: [
      {
        file: mvcc,
        find: 'return store.#compactRevision;',
        replace: 'return Math.min(store.#compactRevision, store.#sweepNext - 1);',
      },
    ],
  },
  {
    name: 'txn-half-applied',
    what: 'a Txn that fails halfway keeps its first changes',
    edits: [
      {
        file: 'store/mvcc/write-txn.ts',
        find: '    this.#check(plan);\n    const responses',
        replace: '    const responses',
      },
    ],
  },
  {
    name: 'revision-falls-after-compaction',
    what: 'a restarted member takes its revision from the newest record that a compaction kept',
    etcd: '17780',
    edits: [
      {
        file: 'store/etcd/state-machine/store-state.ts',
        find: 'mvcc.beginLoad({ ...meta, leases });',
        replace: `let newest = 1;
  for await (const batch of backend.entries(recordRange)) {
    for (const { key, value } of batch) newest = Math.max(newest, parseRecord(key, value).modRevision);
  }
  mvcc.beginLoad({ ...meta, revision: newest, leases });`,
      },
      {
        file: mvcc,
        find: 'log.modRevision(position) >= this.#compactRevision) return;',
        replace: 'log.modRevision(position) > this.#compactRevision) return;',
      },
    ],
  },
  {
    name: 'compaction-drops-its-own-revision',
    what: 'a watch that starts at the compaction revision misses the events of that revision',
    etcd: '19179',
    edits: [
      {
        file: mvcc,
        find: 'this.#history.dropBefore(Math.min(this.#sweepNext, this.#compactRevision));',
        replace: 'this.#history.dropBefore(this.#sweepNext);',
      },
    ],
  },
  {
    name: 'compaction-drops-delete',
    what: 'a compaction removes not only deleted values, but also a tombstone at the compaction revision',
    etcd: '19179',
    edits: [
      {
        file: mvcc,
        find: 'log.modRevision(position) >= this.#compactRevision) return;',
        replace: 'log.modRevision(position) > this.#compactRevision) return;',
      },
    ],
  },
  {
    name: 'compaction-drops-newest',
    what: 'a compaction removes the value that is current at its revision',
    edits: [
      {
        file: mvcc,
        find: 'if (log.version(position) !== 0 || log.modRevision(position) >=',
        replace:
          'if (this.#index.newest(this.#index.find(log.name(position))) === position || log.modRevision(position) >=',
      },
    ],
  },
  {
    name: 'reads-below-compaction',
    what: 'a read at a compacted revision returns the remaining data instead of an error',
    edits: [
      {
        file: 'store/mvcc/write-txn.ts',
        find: "  if (revision < base.compactRevision) throw new MvccError('compacted');\n",
        replace: '',
      },
    ],
  },
];
