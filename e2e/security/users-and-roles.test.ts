/**
 * Runs the commands that docs/guides/users-and-roles.md shows, in order, and compares their output with the output on
 * the page.
 */
import { readFileSync } from 'node:fs';
import t from 'tap';
import { patternOf, sessionOf } from '../testing/documented-session.ts';
import { startEtcd } from '../../testing/etcd-process.ts';
import { execute } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(700_000); // only catches hangs; busy machines are slow

void t.test('the commands of docs/guides/users-and-roles.md', { skip: skipUnlessInstalled('etcdctl') }, async (t) => {
  const steps = sessionOf(readFileSync('docs/guides/users-and-roles.md', 'utf8'));
  t.ok(steps.length > 20, 'the page shows commands');
  // use a single member: with several, a command could reach one that has not yet applied `auth enable`
  const { urls, stop } = await startEtcd({ program: 'kuorum' });
  t.teardown(stop);
  const env = { ETCDCTL_API: '3', ETCDCTL_ENDPOINTS: urls.map((url) => new URL(url).host).join(',') };
  for (const { command, expected } of steps) {
    const { code, stdout, stderr } = await execute('sh', ['-c', command], { env });
    const refused = expected.some((line) => line.startsWith('Error:'));
    t.equal(code === 0, !refused, `${command}: exit code ${code}`);
    t.match(`${`${stdout}${stderr}`.trimEnd()}\n`, patternOf(expected), command);
  }
});
