import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { loadDescription, parseClusterConfig } from '../../state/config/cluster-config.ts';
import { loadState, saveState } from '../../state/layout/state.ts';
import { dataDirFor, withClusterFolder } from './cluster-folder.ts';

void t.test('a refused command unlinks the project only from a data folder without data', async (t) => {
  const root = t.testdir();
  process.env['XDG_STATE_HOME'] = join(root, 'state');
  for (const hasData of [false, true]) {
    const place = { folder: join(root, `project-${hasData}`, '.kuorum'), isDefault: true };
    const dataDir = dataDirFor(place);
    if (hasData) mkdirSync(join(dataDir, 'replica-2', 'raft'), { recursive: true });
    await t.rejects(
      withClusterFolder(
        place,
        () => Promise.reject(new Error('refused')),
        () => {},
      ),
      /refused/,
    );
    t.strictSame([existsSync(place.folder), existsSync(join(dataDir, 'origin.json'))], [hasData, hasData]);
  }
});

void t.test('a copy of a project leaves the data of an earlier project at its path alone', async (t) => {
  const root = t.testdir();
  process.env['XDG_STATE_HOME'] = join(root, 'state');
  const placeOf = (project: string) => ({ folder: join(root, project, '.kuorum'), isDefault: true });
  const create = async (dataDir: string): Promise<void> => {
    saveState({ ...parseClusterConfig('replicas: 1', 'cluster.yaml'), dataDir });
    mkdirSync(join(dataDir, 'node-volumes', 'of-a'), { recursive: true });
  };
  await withClusterFolder(placeOf('a'), create, () => {});
  const earlier = dataDirFor(placeOf('b'));
  mkdirSync(join(earlier, 'node-volumes', 'of-b'), { recursive: true });
  cpSync(join(root, 'a'), join(root, 'b'), { recursive: true });
  const copy = await withClusterFolder(
    placeOf('b'),
    async (dataDir) => dataDir,
    () => {},
  );
  t.strictSame(
    [earlier, copy].map((dataDir) => readdirSync(join(dataDir, 'node-volumes'))),
    [['of-b'], ['of-a']],
  );
});

/** Creates the project `a` with this cluster.yaml. `configIn` returns the stored settings that a command gets. */
async function projectWith(root: string, yaml: string) {
  process.env['XDG_STATE_HOME'] = join(root, 'state');
  const inProject = <T>(name: string, work: (dataDir: string) => T) =>
    withClusterFolder(
      { folder: join(root, name, '.kuorum'), isDefault: true },
      async (dataDir) => work(dataDir),
      () => {},
    );
  writeFileSync(join(root, 'a', 'cluster.yaml'), yaml);
  await inProject('a', (dataDir) => {
    saveState({ ...loadDescription(join(root, 'a', 'cluster.yaml')).config, dataDir });
    mkdirSync(join(dataDir, 'node-volumes'));
  });
  return { configIn: (name: string) => inProject(name, (dataDir) => loadState(dataDir).config) };
}

void t.test('the paths inside a project follow its copy and its move, and no others', async (t) => {
  const root = t.testdir({ a: {} });
  const { configIn } = await projectWith(root, 'nodes: {writablePaths: [., data, ../a2]}');
  const pathsOf = (name: string) => [name, `${name}/data`, 'a2'].map((path) => join(root, path));
  cpSync(join(root, 'a'), join(root, 'copy'), { recursive: true });
  t.strictSame((await configIn('copy')).nodes.writablePaths, pathsOf('copy'));
  t.strictSame((await configIn('a')).nodes.writablePaths, pathsOf('a'));
  renameSync(join(root, 'a'), join(root, 'moved'));
  t.strictSame((await configIn('moved')).nodes.writablePaths, pathsOf('moved'));
});

void t.test('a project on an external etcd can be moved, but not copied', async (t) => {
  const root = t.testdir({ a: {} });
  const { configIn } = await projectWith(root, 'store: {endpoints: [http://127.0.0.1:1]}');
  cpSync(join(root, 'a'), join(root, 'copy'), { recursive: true });
  await t.rejects(configIn('copy'), /Both projects would change the same data/);
  rmSync(join(root, 'a'), { recursive: true });
  await t.resolves(configIn('copy'));
});
