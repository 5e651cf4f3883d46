/** Runs Hydrophone, the tool for certifying distributions, as its users do: the suite runs in a pod. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { kuorum, startCluster } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { buildHydrophoneImages, hydrophoneOutcomes, hydrophonePrograms, runHydrophone } from './hydrophone.ts';

t.setTimeout(900_000); // only catches a hang; busy machines are slow

void t.test('Hydrophone runs a conformance test', { skip: skipUnlessInstalled(...hydrophonePrograms) }, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-hydrophone-'));
  process.env['KUORUM_IMAGES'] = join(folder, 'store');
  t.teardown(async () => {
    await kuorum(['image', 'prune', '--all']);
    rmSync(folder, { recursive: true, force: true });
  });
  const loaded = await kuorum(['image', 'load', await buildHydrophoneImages(folder)]);
  t.equal(loaded.code, 0, loaded.stderr);
  const cluster = await startCluster({ replicas: 1, lease: '60s', runtime: 'oci' });
  t.teardown(() => cluster.destroy());
  const name = '[sig-api-machinery] Discovery should validate PreferredVersion for each APIGroup [Conformance]';
  const code = await runHydrophone({
    kubeconfig: cluster.kubeconfig,
    folder,
    focus: 'should validate PreferredVersion',
  });
  t.equal(code, 0, readFileSync(join(folder, 'hydrophone.log'), 'utf8').slice(-4000));
  t.match(hydrophoneOutcomes(folder), [{ name, outcome: 'passed' }]);
});
