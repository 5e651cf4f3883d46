import { existsSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { TestClock } from '../../base/testing/test-clock.ts';
import { nextTurn } from '../../base/time/slices.ts';
import { runtimeFolder } from '../../node/namespaces/node-script.ts';
import type { NodePlace } from '../state/layout/layout.ts';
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

const skip = existsSync(runtimeFolder) && 'this machine is a node';

void t.test('a node that has lost its files does not claim that the cluster is gone', { skip }, async (t) => {
  const clock = new TestClock();
  const { failed } = folderGuard({ stateFile: join(t.testdir(), 'cluster.json') }, { dir: '/n' } as NodePlace, clock);
  clock.advance(2000);
  t.match(await failed, { message: /^the node's files in \/n were deleted/ });
});
