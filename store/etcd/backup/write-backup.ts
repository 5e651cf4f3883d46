import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import { writeByPart } from '../../../base/files/part-file.ts';
import { emptyConfState } from '../../../raft/core/index.ts';
import { MemoryBackend } from '../../backend/memory-backend.ts';
import { planBolt, writeBolt } from '../../bolt/bolt-writer.ts';
import { applyChanges } from '../state-machine/apply-changes.ts';
import type { LooseCommand } from '../state-machine/command.ts';
import { backupBuckets } from './backup-export.ts';

/**
 * Applies the commands to an empty store, and writes the result as a snapshot file, as `etcdctl snapshot save` does.
 * The file is renamed into place only when it is complete.
 */
export async function writeBackup(file: string, commands: readonly LooseCommand[]): Promise<void> {
  const backend = new MemoryBackend();
  await applyChanges(backend, commands);
  // the backup lists no members, because the user specifies them when restoring it
  const plan = await planBolt(backupBuckets(backend.snapshot(), { term: 1, confState: emptyConfState, swept: true }));
  await writeByPart(file, async (part) => {
    const handle = await open(part, 'w', 0o600);
    try {
      const hash = createHash('sha256');
      for await (const chunk of writeBolt(plan)) {
        hash.update(chunk);
        await handle.writeFile(chunk);
      }
      await handle.writeFile(hash.digest());
      await handle.sync();
    } finally {
      await handle.close();
    }
  });
}
