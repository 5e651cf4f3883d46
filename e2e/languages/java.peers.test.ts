/** Runs JUnit tests of fabric8's client and the official Java client. */
import t from 'tap';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { copyOf, runsWithCluster } from './run-suite.ts';

t.setTimeout(1_800_000); // the first run downloads the client libraries; busy machines are slow

void t.test('Java clients pass their tests under JUnit', { skip: skipUnlessInstalled('mvn', 'java') }, async (t) => {
  const output = await runsWithCluster(t, copyOf(t, 'java'), ['mvn', '-B', 'test']);
  t.match(output, /Tests run: 3, Failures: 0, Errors: 0, Skipped: 0/);
});
