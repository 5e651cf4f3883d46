import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { saveState } from '../../cluster/state/layout/state.ts';
import { parseClusterConfig } from '../../cluster/state/config/cluster-config.ts';
import { linkTo } from '../../cluster/state/project/links.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { execute, kuorum, kuorumProgram, type Outcome } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const dir = temporaryFolder(t);

/** Creates a cluster that never ran, with just the files that are needed to delete it. */
function place(name: string): string {
  const dataDir = join(dir, name);
  saveState({ ...parseClusterConfig('', 'c.yaml'), dataDir });
  return dataDir;
}

// script(1) gives a command a terminal; its flags differ on systems other than Linux
const skip = process.platform === 'linux' ? skipUnlessInstalled('script') : 'needs script(1) of Linux';

void t.test('on a terminal, reset prompts for confirmation, and deletes only after a yes', { skip }, async (t) => {
  const dataDir = place('asked');
  const { command, args, env } = kuorumProgram(['reset', '--data-dir', dataDir]);
  const line = [command, ...args].map(shellQuote).join(' ');
  const answer = (input: string): Promise<Outcome> => execute('script', ['-qec', line, '/dev/null'], { input, env });
  const refused = await answer('n\n');
  t.match(refused, {
    code: 1,
    stdout: /Delete the cluster kuorum with all its data and volumes in .*\? \[y\/N\][^]*nothing was deleted/,
  });
  t.ok(existsSync(dataDir));
  t.match(await answer('y\n'), { code: 0, stdout: /Deleted kuorum and all its data/ });
  t.notOk(existsSync(dataDir));
});

void t.test('reset does not prompt in a script', async (t) => {
  const dataDir = place('script');
  t.match(await kuorum(['reset', '--data-dir', dataDir]), { code: 0 });
  t.notOk(existsSync(dataDir));
});

void t.test('reset names each kept file with its own folder', async (t) => {
  const dataDir = place('linked');
  const links = join(dir, 'project', '.kuorum');
  linkTo(dataDir, links);
  const files = [join(dataDir, 'old.db'), join(links, 'new.db')];
  for (const file of files) writeFileSync(file, '');
  const { stdout } = await kuorum(['reset', '--data-dir', links]);
  t.equal(stdout, `Deleted kuorum and all its data in ${dataDir}. Other files stay: ${files.join(', ')}\n`);
});
