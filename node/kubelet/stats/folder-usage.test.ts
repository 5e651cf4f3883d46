import { promises } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { fileSystemOf, folderUsage } from './folder-usage.ts';

void t.test('concurrent callers share one walk of a folder, and a later caller starts a new one', async (t) => {
  const folder = t.testdir({ file: 'x' });
  const [first, second] = await Promise.all([folderUsage(folder), folderUsage(folder)]);
  t.equal(first, second);
  t.not(await folderUsage(folder), first);
});

void t.test('a hung file system gets one statfs call, and has no figures until it answers', async (t) => {
  const folder = t.testdir();
  const { statfs } = promises;
  const answers: (() => void)[] = [];
  const hung = (path: string) => new Promise<void>((resolve) => answers.push(resolve)).then(() => ({ path }));
  const use = (call: unknown): void => {
    Object.assign(promises, { statfs: call });
    syncBuiltinESMExports();
  };
  t.teardown(systemClock.after(60_000, () => {})); // unlike a real call, `hung` does not keep the process alive
  t.teardown(() => use(statfs));
  use(hung);
  t.strictSame(await Promise.all([fileSystemOf(folder, ''), fileSystemOf(folder, '')]), [undefined, undefined]);
  t.equal(await fileSystemOf(folder, ''), undefined);
  t.equal(answers.length, 1);
  use(statfs);
  answers[0]?.();
  await new Promise(setImmediate);
  t.ok(await fileSystemOf(folder, ''));
});
