import { join } from 'node:path';
import t from 'tap';
import { parseClusterConfig } from '../../files.ts';
import { beginWithSnapshotFile } from './snapshot-file.ts';

void t.test('the error for a truncated snapshot names the command that has --skip-hash-check', async (t) => {
  const folder = t.testdir({ 'cut.db': 'x'.repeat(4096) });
  const config = { ...parseClusterConfig('', 'c.yaml'), dataDir: join(folder, 'data') };
  await t.rejects(beginWithSnapshotFile(config, join(folder, 'cut.db')), {
    message: /was cut off.*if it was copied, pass --skip-hash-check to `kuorum restore`/,
  });
});
