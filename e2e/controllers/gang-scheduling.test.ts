/** Runs the example of docs/guides/gang-scheduling.md, and compares its output with the page. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { playSession, sessionOf, shellIn } from '../testing/documented-session.ts';
import { freePortBlock } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

void t.test('the example of docs/guides/gang-scheduling.md', { skip: skipUnlessInstalled('kubectl') }, async (t) => {
  const folder = temporaryFolder(t);
  const page = readFileSync('docs/guides/gang-scheduling.md', 'utf8');
  for (const [, name = '', text = ''] of page.matchAll(/```yaml\n# (\S+\.yaml)\n([\s\S]*?)```/g)) {
    writeFileSync(join(folder, name), text);
  }
  const port = await freePortBlock(3);
  const shell = shellIn(t, folder);
  const run = (command: string) => shell(command.replace(/^kuorum up/, `$& --port ${port} --runtime simulated`));
  t.teardown(() => run('kuorum reset'));
  const steps = sessionOf(page);
  t.ok(steps.length > 8, 'the page shows commands');
  await playSession(t, steps.slice(0, 1), run);
  if (!t.passing()) return; // if `kuorum up` failed, kubectl might reach some other cluster
  await playSession(t, steps.slice(1), run);
});
