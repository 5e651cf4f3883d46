// Rule: the verdict on a damaged file rests on what the member does, however long its start takes.
import { join } from 'node:path';
import t from 'tap';
import { healDamaged } from './corruption-faults.ts';
import type { InjectionContext } from './injector.ts';

/** Heals the damage at a fake member, which exits or answers when it has been looked at `looks` times. */
async function heal(file: string, outcome: 'exits' | 'answers', looks: number, isNeeded: boolean) {
  const done: string[] = [];
  const cluster = {
    start: () => done.push('started'),
    expectEnd: () => {},
    cancelExpectedEnd: () => done.push('forgiven'),
    isRunning: () => --looks > 0 || outcome === 'answers',
    answers: () => Promise.resolve(looks <= 0),
    logTail: () => `${file} is corrupt at byte 216`,
  };
  const injection = { cluster, victims: ['replica-1'] } as unknown as InjectionContext;
  const problem = await healDamaged(injection, file, { what: 'it is cut', undo: () => done.push('undone'), isNeeded });
  return { problem, done };
}

void t.test('a quick and a slow start get the same verdict', async (t) => {
  const file = join(t.testdir({ '1.snap': '' }), '1.snap');
  const check = async (looks: number) => {
    const refused = { problem: undefined, done: ['started', 'undone', 'started'] };
    t.strictSame(
      await Promise.all([
        heal(file, 'exits', looks, true),
        heal(file, 'exits', looks, false),
        heal(file, 'answers', looks, false),
        heal(file, 'answers', looks, true),
      ]),
      [
        refused,
        refused,
        { problem: undefined, done: ['started', 'forgiven'] },
        { problem: `replica-1 started from ${file} though it is cut`, done: ['started', 'undone', 'forgiven'] },
      ],
    );
  };
  await Promise.all([1, 30].map(check));
});
