/**
 * Runs the commands that docs/reference/security.md shows, in order, and compares their output with the output on the
 * page.
 */
import { readFileSync } from 'node:fs';
import t from 'tap';
import { playSession, sessionOf, shellIn } from '../testing/documented-session.ts';
import { freePortBlock } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // only catches hangs; busy machines are slow

/** Replaces the page's fixed ports: 6450 for the API, 2379 and 2380 for the store. */
const withPorts = (text: string, first: number): string =>
  text
    .replaceAll('6450', String(first))
    .replaceAll(':2379', `:${first + 1}`)
    .replaceAll(':2380', `:${first + 2}`);

void t.test(
  'the commands of docs/reference/security.md',
  { skip: skipUnlessInstalled('kubectl', 'etcdctl', 'curl') },
  async (t) => {
    const folder = temporaryFolder(t);
    const steps = sessionOf(withPorts(readFileSync('docs/reference/security.md', 'utf8'), await freePortBlock(3)));
    t.ok(steps.length > 15, 'the page shows commands');
    await playSession(t, steps, shellIn(t, folder, { KUBECONFIG: '/dev/null' }));
  },
);
