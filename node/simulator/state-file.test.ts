import { existsSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { TestClock } from '../../base/testing/test-clock.ts';
import { StateFile } from './state-file.ts';

void t.test(
  'StateFile.load treats a file damaged by a power failure as absent, and refuses other damage',
  async (t) => {
    const dir = t.testdir({ empty: '', zeros: '{"a":\0\0\0', whole: '{"a":1}', edited: '{a}' });
    for (const name of ['empty', 'zeros', 'absent']) t.equal(await StateFile.load(join(dir, name)), undefined, name);
    t.strictSame(await StateFile.load(join(dir, 'whole')), { a: 1 });
    await t.rejects(StateFile.load(join(dir, 'edited')), /cannot read the runtime's state in .*edited/);
  },
);

void t.test('StateFile merges the changes during a write into one further write', async (t) => {
  const path = join(t.testdir(), 'state.json');
  const clock = new TestClock();
  let state = 0;
  const snapshot = t.captureFn(() => state);
  const file = new StateFile(path, clock, snapshot, (error) => t.error(error));
  while (state < 20) {
    state++;
    file.changed();
    clock.advance(50);
    await Promise.resolve();
  }
  await file.flush();
  t.equal(snapshot.calls.length, 2);
  t.equal(await StateFile.load(path), 20);
});

for (const [serializeMs, delayMs] of [
  [1, 50],
  [40, 400],
  [500, 1000],
] as const) {
  void t.test(`StateFile delays a write by ${delayMs} ms if serializing takes ${serializeMs} ms`, async (t) => {
    const clock = new TestClock();
    const snapshot = (): object => {
      clock.advance(serializeMs);
      return {};
    };
    const file = new StateFile(join(t.testdir(), 'state.json'), clock, snapshot, (error) => t.error(error));
    file.changed();
    await file.flush();
    file.changed();
    clock.advance(delayMs - 1);
    t.equal(clock.pendingTimers, 1);
    clock.advance(1);
    t.equal(clock.pendingTimers, 0);
    await file.flush();
  });
}

void t.test('StateFile makes its folder, but does not bring back one that was moved', async (t) => {
  const folder = join(t.testdir(), 'cluster');
  const failed = t.captureFn((_error: unknown) => {});
  const file = new StateFile(join(folder, 'state.json'), new TestClock(), () => 1, failed);
  file.changed();
  await file.flush();
  renameSync(folder, `${folder}-moved`);
  file.changed();
  await file.flush();
  t.notOk(existsSync(folder));
  t.equal(failed.calls.length, 1);
});
