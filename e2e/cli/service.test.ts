/** `kuorum service`, with a stand-in for systemctl that records its arguments. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { parseClusterConfig, saveState } from '../../cluster/files.ts';
import { execute, kuorumProgram } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(300_000);
const skip = process.platform !== 'linux' && 'needs Linux';
const folder = t.testdir({ bin: {} });
writeFileSync(join(folder, 'bin', 'systemctl'), `#!/bin/sh\necho "$@" >> "$XDG_CONFIG_HOME/calls"\n`, { mode: 0o755 });
const unit = join(folder, 'systemd', 'user', 'kuorum.service');

function clusterIn(name: string): string {
  const dataDir = join(folder, name);
  mkdirSync(dataDir);
  saveState({ ...parseClusterConfig('', 'c.yaml'), dataDir });
  return dataDir;
}

function kuorum(...words: string[]) {
  const { command, args, env } = kuorumProgram(words);
  return execute(command, args, {
    env: { ...env, XDG_CONFIG_HOME: folder, PATH: `${join(folder, 'bin')}:${process.env['PATH']}` },
  });
}

const service = (dataDir: string, ...words: string[]) => kuorum('service', ...words, '--data-dir', dataDir);

const awkward = clusterIn('my 100%h "real" $HOME\\ cluster');

void t.test('a unit is installed and removed, and another cluster cannot replace or remove it', { skip }, async (t) => {
  t.match(await service(awkward, 'install'), { code: 0, stdout: /systemctl --user start kuorum.service/ });
  t.match(
    readFileSync(unit, 'utf8'),
    `up --unless-gone --data-dir "${folder}/my 100%%h \\"real\\" $$HOME\\\\ cluster"\n`,
  );
  const other = clusterIn('other');
  t.match(await service(other, 'install'), {
    code: 1,
    stderr: /does not run this cluster. Choose another name with --unit/,
  });
  t.match(await service(other, 'uninstall'), { code: 1, stderr: /has no unit of this cluster/ });
  t.equal((await service(awkward, 'uninstall')).code, 0);
  t.notOk(existsSync(unit));
  t.strictSame(readFileSync(join(folder, 'calls'), 'utf8').trim().split('\n'), [
    '--user enable kuorum.service',
    '--user disable --now kuorum.service',
    '--user daemon-reload',
  ]);
});

void t.test('reset names the unit that it leaves, and another cluster may replace that unit', { skip }, async (t) => {
  const deleted = clusterIn('100% deleted');
  const next = clusterIn('next');
  await service(deleted, 'install');
  t.equal((await service(next, 'install')).code, 1);
  t.match(await kuorum('reset', '--yes', '--data-dir', deleted), { stdout: /service uninstall --unit kuorum.service/ });
  t.match(await service(next, 'install'), { code: 0, stdout: /^Replaced .*, whose cluster is gone/ });
  t.equal((await service(next, 'uninstall')).code, 0);
  writeFileSync(unit, `[Unit]\nConditionPathExists=${deleted}/cluster.json\n`);
  t.equal((await service(next, 'install')).code, 1, 'a unit that the user wrote stays');
  rmSync(unit);
});

void t.test(
  'systemd-analyze finds no fault in the units',
  { skip: skip || skipUnlessInstalled('systemd-analyze') },
  async (t) => {
    for (const [scope, flags] of [
      ['--user', []],
      ['--system', ['--system']],
    ] as const) {
      const file = join(folder, 'checked.service');
      writeFileSync(file, (await service(awkward, 'install', '--dry-run', ...flags)).stdout);
      const { code, stderr } = await execute('systemd-analyze', [scope, 'verify', file], {
        env: { XDG_RUNTIME_DIR: folder },
      });
      t.strictSame(
        { code, faults: stderr.split('\n').filter((line) => line.includes('checked.service')) },
        { code: 0, faults: [] },
        scope,
      );
    }
  },
);

void t.test('a dry run refuses a bad unit name', { skip }, async (t) => {
  t.match(await service(awkward, 'install', '--dry-run', '--unit', 'a b'), { code: 1, stderr: /--unit must consist/ });
});
