/** Runs a Rust suite with `cargo test`. It uses kube-rs for typed objects, watches and an operator. */
import t from 'tap';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { copyOf, runs, runsWithCluster } from './run-suite.ts';

t.setTimeout(3_600_000); // the first run fetches and compiles kube-rs; busy machines are slow

void t.test(
  'an operator with kube-rs passes its tests under cargo',
  { skip: skipUnlessInstalled('cargo') },
  async (t) => {
    const folder = copyOf(t, 'rust');
    await runs(t, folder, 'cargo', ['test', '--no-run']);
    t.match(await runsWithCluster(t, folder, ['cargo', 'test', '--test', 'suite']), /^test result: ok\. 2 passed/m);
  },
);
