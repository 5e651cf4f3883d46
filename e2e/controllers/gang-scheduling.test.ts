/** Runs the example of docs/guides/gang-scheduling.md, and compares its output with the page. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { playSession, sessionOf } from '../testing/documented-session.ts';
import { execute, freePortBlock } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

void t.test('the example of docs/guides/gang-scheduling.md', { skip: skipUnlessInstalled('kubectl') }, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-gang-'));
  const page = readFileSync('docs/guides/gang-scheduling.md', 'utf8');
  for (const [, name = '', text = ''] of page.matchAll(/```yaml\n# (\S+\.yaml)\n([\s\S]*?)```/g)) {
    writeFileSync(join(folder, name), text);
  }
  const port = await freePortBlock(3);
  const program = `${process.execPath} ${join(process.cwd(), 'bin', 'kuorum.cjs')}`;
  const run = (command: string) => {
    const own = command.replace(/^kuorum up/, `kuorum up --port ${port} --runtime simulated`);
    const env = { KUBECONFIG: join(folder, '.kuorum', 'kubeconfig'), HOME: folder, NO_COLOR: '1' };
    return execute('sh', ['-c', own.replace(/^kuorum /, `${program} `)], { env, cwd: folder, timeoutMs: 180_000 });
  };
  t.teardown(async () => {
    await run('kuorum reset');
    rmSync(folder, { recursive: true, force: true, maxRetries: 20 }); // its processes may still be exiting
  });
  const steps = sessionOf(page);
  t.ok(steps.length > 8, 'the page shows commands');
  await playSession(t, steps.slice(0, 1), run);
  if (!t.passing()) return; // if `kuorum up` failed, kubectl might reach some other cluster
  await playSession(t, steps.slice(1), run);
});
