import { spawnSync } from 'node:child_process';
import t from 'tap';

const root = new URL('../..', import.meta.url);

function runAs(version: string, ...args: string[]) {
  const pretend = `data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '${version}' })`;
  const env = { ...process.env, KUORUM_NO_BUILD: '1' };
  return spawnSync(process.execPath, ['--import', pretend, ...args], { cwd: root, env, encoding: 'utf8' });
}

void t.test('each entry point refuses an old Node.js, and names the version that it needs', async (t) => {
  // the library starts bin/run-bundle.cjs
  for (const entry of ['bin/kuorum.cjs', 'bin/run-bundle.cjs', 'bin/envtest/etcd', 'tools/prepare.mjs']) {
    for (const version of ['24.16.0', '26.9.0']) {
      const { status, stderr } = runAs(version, entry, '--version');
      t.equal(status, 1, entry);
      t.match(stderr, /^kuorum: Node\.js 26\.10\.0 or later is needed/, entry);
    }
  }
  t.equal(runAs('26.10.0', 'bin/kuorum.cjs', '--version').status, 0);
});
