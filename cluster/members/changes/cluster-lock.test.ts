import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { withClusterLock, changeCluster } from './cluster-lock.ts';

const dir = mkdtempSync(join(tmpdir(), 'kuorum-alone-'));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));

void t.test('withClusterLock waits for the lock, and names the holder’s process ID if it times out', async (t) => {
  const done: string[] = [];
  const { promise: ended, resolve: end } = Promise.withResolvers<void>();
  const begun = new Promise<void>((begin) => {
    void withClusterLock(dir, async () => {
      begin();
      await ended;
      done.push('first');
    });
  });
  await begun;
  const second = withClusterLock(dir, () => Promise.resolve(done.push('second')), 600_000);
  await t.rejects(
    withClusterLock(dir, () => Promise.resolve(done.push('third')), 0),
    {
      name: 'UserError',
      message: new RegExp(
        `^another .* command \\(process ${process.pid}\\) is changing the cluster in ${dir}\\. Try again`,
      ),
    },
  );
  t.strictSame(done, []);
  end();
  await second;
  t.strictSame(done, ['first', 'second']);
  t.strictSame(readdirSync(dir), [], 'no lock file is left');
});

void t.test('withClusterLock takes over a dead process’ lock', async (t) => {
  writeFileSync(join(dir, `lock.${2 ** 22 - 1}.1.0123456789abcdef`), '');
  t.equal(await withClusterLock(dir, () => Promise.resolve('done'), 0), 'done');
  t.strictSame(readdirSync(dir), []);
});

void t.test('changeCluster creates no folder if there is no cluster', async (t) => {
  const none = join(dir, 'none');
  await t.rejects(
    changeCluster(
      none,
      () => Promise.resolve(),
      () => {},
    ),
    /no cluster in/,
  );
  t.notOk(existsSync(none));
});
