import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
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
