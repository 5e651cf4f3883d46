import { join } from 'node:path';
import t from 'tap';
import { kuorum, startCluster } from '../../testing/local-cluster.ts';
import { converged } from '../testing/outage.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

void t.test('a restored cluster can restart after some of its members were replaced', async (t) => {
  const cluster = await startCluster({ replicas: 3, nodes: 0 });
  t.teardown(() => cluster.destroy());
  const backup = join(cluster.dataDir, 'backup.db');
  await cluster.run('snapshot', 'save', backup);
  await cluster.run('down');
  t.match(await cluster.tryRun('recover', '--yes'), { code: 1, stdout: /A quorum of the 3 voters survives/ });
  await cluster.run('restore', backup);
  t.match(await cluster.tryRun('recover', '--yes'), {
    code: 1,
    stderr: /no replica has ever run, so there is nothing to recover/,
  });
  await cluster.run('up', '--detach');
  await cluster.run('replace', 'replica-3');
  await cluster.run('replace', 'replica-2');
  await cluster.run('stop', 'replica-1');
  await cluster.run('stop', 'replica-2');
  t.match(await cluster.tryRun('replace', 'replica-2'), {
    code: 1,
    stderr:
      /only 1 of 3 replicas are running, and the store needs a majority\. Start replica-1, replica-2; or, .*`kuorum recover`/,
  });
  await cluster.run('down');
  const { stdout: verified } = await kuorum(['verify', cluster.dataDir]);
  t.equal(verified.match(/^ {2}sound$/gm)?.length, 3);
  t.notMatch(verified, /last values of 0 keys/);
  await cluster.run('up', '--detach');
  await cluster.until('the replicas have converged', converged);
});
