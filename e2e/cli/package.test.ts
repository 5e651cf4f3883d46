import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import t from 'tap';
import { mustRun, packInto } from '../testing/packed.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

/** The example in README.md. */
const example = (): string => /```ts\n([^]*?)```/.exec(readFileSync('README.md', 'utf8'))?.[1] ?? '';
const more = `
const several = await startCluster({ replicas: 3 });
await several.killLeader();
// @ts-expect-error killLeader needs more than one replica
await cluster.killLeader();
`;

/** Compiles a user's test against the package's types, and runs README's example, both in a new project. */
async function tryLibrary(dir: string): Promise<void> {
  const app = join(dir, 'app');
  mkdirSync(join(app, 'node_modules'), { recursive: true });
  symlinkSync(join(dir, 'package'), join(app, 'node_modules', 'kuorum'));
  const file = join(app, 'suite.mts');
  writeFileSync(file, example() + more);
  const options = [
    '--ignoreConfig',
    '--noEmit',
    '--strict',
    '--target',
    'es2022',
    '--module',
    'nodenext',
    '--types',
    '',
  ];
  await mustRun(resolve('node_modules/.bin/tsc'), ...options, file);
  mkdirSync(join(app, 'manifests'));
  writeFileSync(join(app, 'manifests', 'map.yaml'), 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: x }\n');
  writeFileSync(join(app, 'suite.mjs'), example());
  await mustRun('sh', '-c', `cd '${app}' && '${process.execPath}' suite.mjs`);
}

void t.test('each component and the library run from the packed package, without sources', async (t) => {
  const dir = temporaryFolder(t);
  await mustRun('tar', '-xzf', await packInto(dir), '-C', dir);
  symlinkSync(resolve('node_modules'), join(dir, 'node_modules'));
  const program = join(dir, 'package', 'bin', 'kuorum.mjs');
  const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
  t.equal(await mustRun(process.execPath, program, '--version'), `kuorum ${version}\n`);
  t.equal(await mustRun(process.execPath, program, 'load-components'), '');
  const read = (file: string): string => readFileSync(join(dir, 'package', file), 'utf8');
  t.match(read('NOTICE'), /^Kubernetes, Copyright/m);
  for (const name of ['fastify', 'preact', '@fontsource/ibm-plex-sans-condensed', 'classic-level'])
    t.match(read('dist/THIRD-PARTY-NOTICES.txt'), new RegExp(`^${name} \\d`, 'm'), `the licence of ${name}`);
  await tryLibrary(dir);
});
