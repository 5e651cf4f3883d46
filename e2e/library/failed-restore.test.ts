import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import type * as library from '../../library/types.ts';
import { kuorum } from '../../testing/local-cluster.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

await kuorum(['--version']); // the first command builds dist/
const path = fileURLToPath(new URL('../../dist/library.cjs', import.meta.url));
const { startCluster } = createRequire(import.meta.url)(path) as typeof library;

void t.test('a restore without a leader says that a second restore finishes it', async (t) => {
  const cluster = await startCluster({ separateProcesses: true, controllers: false });
  t.teardown(() => cluster.stop());
  const empty = await cluster.snapshot();
  await cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'late' } });
  const killed = await cluster.killLeader();
  await t.rejects(cluster.restore(empty), {
    message: /may be partly restored\. Call restore\(\) again .* The cause: ./,
  });
  await cluster.start(killed);
  await cluster.restore(empty);
  await t.rejects(cluster.get('configmap/late'), { code: 404 });
});
