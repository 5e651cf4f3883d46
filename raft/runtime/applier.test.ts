import t from 'tap';
import type { ConfState, Entry, SnapshotMeta } from '../core/types.ts';
import { Applier } from './applier.ts';
import type { AppliedEntry, StateMachine } from './types.ts';

const confState: ConfState = { voters: ['a'], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
const meta = (index: number): SnapshotMeta => ({ index, term: 1, confState });
const entry = (index: number): Entry => ({ index, term: 1, type: 'normal', data: new Uint8Array(1) });
async function* nothing(): AsyncGenerator<Uint8Array> {}

void t.test(
  'a second snapshot waits until the first is restored; entries that a snapshot covers are not applied',
  async (t) => {
    const happened: string[] = [];
    const finish: (() => void)[] = [];
    const stateMachine: Partial<StateMachine> = {
      apply: (entries: readonly AppliedEntry[]) =>
        void happened.push(`apply ${entries.map(({ index }) => index).join(' ')}`),
      restore: async ({ index }) => {
        happened.push(`begin ${index}`);
        await new Promise<void>((resolve) => finish.push(resolve));
        happened.push(`end ${index}`);
      },
    };
    const raw = { applied: () => {}, applyConfChange: () => confState };
    const onFailed = (error: Error): void => void t.fail(error.message);
    const applier = new Applier(
      { raw, stateMachine: stateMachine as StateMachine, onApplied: () => {}, onFailed },
      0,
      confState,
    );
    const image = (): Promise<AsyncIterable<Uint8Array>> => Promise.resolve(nothing());
    const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

    const both = [applier.restore(meta(5), image), applier.restore(meta(8), image)];
    applier.enqueue([entry(4), entry(5)]);
    await turn();
    t.strictSame(happened, ['begin 5']);
    finish[0]!();
    await turn();
    t.strictSame(happened, ['begin 5', 'end 5', 'begin 8']);
    finish[1]!();
    await Promise.all(both);
    applier.enqueue([entry(9)]);
    t.strictSame(happened, ['begin 5', 'end 5', 'begin 8', 'end 8', 'apply 9']);
    t.equal(applier.applied, 9);
  },
);
