import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { TestClock } from '../../base/testing/test-clock.ts';
import { nextTurn } from '../../base/time/slices.ts';
import { folderGuard } from './folder-guard.ts';

void t.test('a process ends if cluster.json is deleted, but not if a check of it fails', async (t) => {
  const stateFile = join(t.testdir(), 'cluster.json');
  const clock = new TestClock();
  const { failed } = folderGuard({ stateFile }, undefined, clock);
  const check = (): Promise<unknown> => {
    clock.advance(2000);
    return Promise.race([failed, nextTurn()]);
  };
  symlinkSync(stateFile, stateFile); // makes the check fail
  t.equal(await check(), undefined);
  rmSync(stateFile);
  t.match(await check(), { message: /was deleted/ });
});
