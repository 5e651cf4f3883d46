import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isGeneratedName } from '../../base/files/generated-name.ts';
import { undefinedIfMissing } from '../../base/files/is-missing.ts';
import { writeWhole } from '../../base/files/write-whole.ts';

const name = 'record.json';

/** Atomically replaces the record in `folder`. It takes no lock, so saves to the same folder must not overlap. */
export async function saveRecord(folder: string, record: object): Promise<void> {
  await writeWhole(join(folder, name), JSON.stringify(record), { isDurable: false });
}

/**
 * Reads the record in each subfolder of `parent`. `unfinished` lists the subfolders that have no record, because the
 * runtime was killed while it was creating them.
 */
export async function loadRecords(parent: string): Promise<{ records: unknown[]; unfinished: string[] }> {
  const records: unknown[] = [];
  const unfinished: string[] = [];
  for (const id of await readdir(parent)) {
    const text = (await readFile(join(parent, id, name), 'utf8').catch(undefinedIfMissing)) ?? '';
    try {
      records.push(JSON.parse(text));
    } catch {
      if (isGeneratedName(id)) unfinished.push(id);
    }
  }
  return { records, unfinished };
}
