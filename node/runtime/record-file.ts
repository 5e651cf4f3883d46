import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { writeWhole } from '../../base/files/write-whole.ts';

const name = 'record.json';

/** Atomically replaces the record in `folder`. Writers of one folder wait for each other. */
export async function saveRecord(folder: string, record: object): Promise<void> {
  await writeWhole(join(folder, name), JSON.stringify(record), { isDurable: false });
}

/**
 * Reads the records in the folders of `parent`. `unfinished` has the folders without a record: the runtime was killed
 * while it made them.
 */
export async function loadRecords(parent: string): Promise<{ records: unknown[]; unfinished: string[] }> {
  const records: unknown[] = [];
  const unfinished: string[] = [];
  for (const id of await readdir(parent)) {
    const text = await readFile(join(parent, id, name), 'utf8').catch(() => '');
    try {
      records.push(JSON.parse(text));
    } catch {
      unfinished.push(id);
    }
  }
  return { records, unfinished };
}
