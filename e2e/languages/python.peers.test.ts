/** Runs pytest tests of the official Python client, and of a kopf operator with webhooks. */
import { join } from 'node:path';
import t from 'tap';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { copyOf, runs, runsWithCluster } from './run-suite.ts';

t.setTimeout(1_800_000); // the first run fetches the packages; busy machines are slow

void t.test(
  'an operator with kopf passes its tests under pytest',
  { skip: skipUnlessInstalled('python3', 'openssl') },
  async (t) => {
    const folder = copyOf(t, 'python');
    await runs(t, folder, 'python3', ['-m', 'venv', 'venv']);
    const python = join(folder, 'venv', 'bin', 'python');
    await runs(t, folder, python, ['-m', 'pip', 'install', '-q', '-r', 'requirements.txt']);
    t.match(await runsWithCluster(t, folder, [python, '-m', 'pytest', '-q']), /^3 passed/m);
  },
);
