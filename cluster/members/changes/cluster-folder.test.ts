import { cpSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { parseClusterConfig } from '../../state/config/cluster-config.ts';
import { saveState } from '../../state/layout/state.ts';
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
