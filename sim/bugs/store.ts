import type { Bug } from './bug.ts';

const stateMachine = 'store/etcd/state-machine/store-state-machine.ts';
const proposer = 'store/etcd/driver/proposer.ts';

/** Deliberate bugs in how the store applies proposals and makes its state durable. */
export const storeBugs: readonly Bug[] = [
  {
    name: 'applied-index-not-atomic',
    what: 'a member writes the applied index before the data that it describes, not together with it',
    etcd: '13766',
    edits: [
      {
        file: 'store/backend/write-behind.ts',
        find: 'await this.#backend.write(group.ops);',
        replace: `await this.#backend.write(group.ops.splice(-1));
        await this.#backend.write(group.ops);`,
      },
    ],
  },
  {
    name: 'durable-index-too-high',
    what: 'a member assumes that a sync also covers the changes written during the sync',
    maxSeeds: 1000,
    edits: [
      {
        file: 'store/backend/write-behind.ts',
        find: '    if (until <= this.#durable) return;\n    this.#durable = until;\n    this.#options.onDurable(until);',
        replace: `    if (until > this.#written) return;
    this.#durable = this.#written;
    this.#options.onDurable(this.#written);`,
      },
    ],
  },
  {
    name: 'durable-when-written',
    what: 'a member treats the state as durable once it is written, without a sync',
    edits: [
      {
        file: 'store/backend/write-behind.ts',
        find: '      await this.#backend.sync();\n    } catch',
        replace: '      await Promise.resolve();\n    } catch',
      },
    ],
  },
  {
    name: 'delete-lost-in-buffer',
    what: 'the write buffer loses a deletion that joins a waiting batch',
    etcd: '17230',
    edits: [
      {
        file: 'store/backend/write-behind.ts',
        find: 'for (const op of more.ops) group.ops.push(op);',
        replace: 'for (const op of more.ops) if (op.value !== undefined) group.ops.push(op);',
      },
      {
        file: 'store/backend/write-behind.ts',
        find: 'for (const [name, op] of more.latest) group.latest.set(name, op);',
        replace: 'for (const [name, op] of more.latest) if (op.value !== undefined) group.latest.set(name, op);',
      },
    ],
  },
  {
    name: 'tombstone-not-stored',
    what: 'a deletion does not reach the backend, so the key returns after a restart',
    etcd: '17230',
    edits: [
      {
        file: stateMachine,
        find: 'stage(recordKey(record), message);',
        replace: 'if (record.version > 0) stage(recordKey(record), message);',
      },
    ],
  },
  {
    name: 'session-forgotten-on-restart',
    what: 'a restarted member forgets which proposals it applied, and applies a repeated one twice',
    edits: [
      {
        file: 'store/etcd/state-machine/store-state.ts',
        find: 'sessions.load(nameOfKey(key), parseJson<SessionRecord>(value)),',
        replace: 'void [nameOfKey(key), parseJson<SessionRecord>(value)],',
      },
    ],
  },
  {
    name: 'repeated-under-a-new-number',
    what: 'a member resends a possibly lost proposal with a new sequence number',
    edits: [
      {
        file: proposer,
        find: '    const { sequence, commands } = entry;\n',
        replace: `    const { commands } = entry;
    let { sequence } = entry;
    if (entry.proposedAtMs > 0) {
      sequence = ++this.#sequence;
      this.#pending.set(sequence, entry);
    }
`,
      },
      {
        file: proposer,
        find: '    for (const entry of this.#pending.values()) {\n      if (entry.proposal === 0) this.#propose(entry);',
        replace:
          '    for (const entry of new Set(this.#pending.values())) {\n      if (entry.proposal === 0) this.#propose(entry);',
      },
    ],
  },
  {
    name: 'no-deduplication',
    what: 'members apply a proposal twice if it reached the log twice',
    edits: [
      {
        file: 'store/etcd/state-machine/sessions.ts',
        find: '    if (sequence <= session.low || session.above.has(sequence)) return false;\n',
        replace: '',
      },
    ],
  },
  {
    name: 'given-up-answered-as-done',
    what: 'a member reports success for a proposal that it has given up',
    edits: [
      {
        file: proposer,
        find: 'for (const waiter of entry.waiters) waiter.reject(error);',
        replace: 'for (const waiter of entry.waiters) waiter.resolve({ header: { revision: this.#sequence }, error });',
      },
    ],
  },
  {
    name: 'answered-before-committed',
    what: 'a member acknowledges a write right after proposing it to Raft, before it is applied',
    edits: [
      {
        file: proposer,
        find: 'sequence, commands, proposal }));\n',
        replace: `sequence, commands, proposal }));
      for (const waiter of entry.waiters) waiter.resolve({ header: { revision: 0 } });
`,
      },
    ],
  },
  {
    name: 'lost-proposal-forgotten',
    what: 'a member neither retries nor fails a proposal that was lost with its leader, so the client hangs',
    edits: [
      {
        file: proposer,
        find: "      if (status.leader === '') return;\n",
        replace: '      if (status.leader !== undefined) return;\n',
      },
      {
        file: proposer,
        find: 'this.#sweep(nowMs);',
        replace: 'void [this.#sweep, nowMs];',
      },
    ],
  },
  {
    name: 'election-without-turn',
    what: 'the Election service tells every candidate that it has won',
    edits: [
      {
        file: 'store/etcd/services/election-service.ts',
        find: '  await waitForTurn(context, calls, place, expired, call);\n',
        replace: '',
      },
    ],
  },
  {
    name: 'lock-without-turn',
    what: 'the Lock service grants a lock although older requests are waiting',
    edits: [
      {
        file: 'store/etcd/services/lock-queue.ts',
        find: 'if (before === undefined) return header;',
        replace: 'return header;',
      },
    ],
  },
  {
    name: 'snapshot-labelled-too-new',
    what: 'a snapshot wrongly claims to include entries that were applied while it was being opened',
    edits: [
      {
        file: stateMachine,
        find: '(await readJson<number>(snapshot, indexKey)) ?? 0;',
        replace: '(await readJson<number>(snapshot, indexKey)) === undefined ? 0 : this.#state.appliedIndex;',
      },
      {
        file: stateMachine,
        find: '    await this.#writer.flush();\n    const snapshot',
        replace: '    const snapshot',
      },
    ],
  },
  {
    name: 'snapshot-without-sessions',
    what: 'a restored snapshot lacks the record of applied proposals',
    edits: [
      {
        file: 'store/etcd/state-machine/state-image.ts',
        find: 'yield own === undefined ? batch : batch.filter((entry) => entry !== own);',
        replace: 'yield batch.filter((entry) => entry !== own && entry.key[0] !== 0x73);',
      },
    ],
  },
  {
    name: 'snapshot-without-leases',
    what: 'a restored snapshot lacks the leases',
    edits: [
      {
        file: 'store/etcd/state-machine/state-image.ts',
        find: 'yield own === undefined ? batch : batch.filter((entry) => entry !== own);',
        replace: 'yield batch.filter((entry) => entry !== own && entry.key[0] !== 0x6c);',
      },
    ],
  },
];
