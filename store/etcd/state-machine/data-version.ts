import { makeFolder } from '../../../base/files/make-folder.ts';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { version } from '../../../base/version.ts';
import { writeWhole } from '../../../base/files/write-whole.ts';
import { withDiskError } from '../../../raft/runtime/disk/disk-error.ts';
import { walFormatVersion } from '../../../raft/runtime/wal/record.ts';

/**
 * The version that last wrote a data directory, in `<data dir>/version.json`:
 *
 *     {"kuorum": "0.2.0", "format": {"log": 1, "store": 2}}
 *
 * A directory without the file is from the first Kuorum version. `format.store` is the format of the store's records
 * and of the commands in the Raft log. Increase it if an older Kuorum would reject or silently ignore the new data:
 *
 *     1   early builds of 0.1.0
 *     2   users and roles
 */
export interface DataVersion {
  readonly kuorum: string;
  readonly format: { readonly log: number; readonly store: number };
}

export const storeFormatVersion = 2;
const current: DataVersion = { kuorum: version, format: { log: walFormatVersion, store: storeFormatVersion } };
const firstVersion: DataVersion = { kuorum: '0.1.0', format: { log: 1, store: 1 } };

export const dataVersionFile = (dataDir: string): string => join(dataDir, 'version.json');

/** A newer program has written the directory, or its version is unreadable. */
class DataVersionError extends Error {
  override name = 'DataVersionError';
}

function parse(file: string, text: string): DataVersion {
  let found: Partial<DataVersion> | null = null;
  try {
    found = JSON.parse(text) as Partial<DataVersion> | null;
  } catch {
    // the check below reports an unreadable file
  }
  const { log, store } = found?.format ?? {};
  if (typeof found?.kuorum === 'string' && Number.isInteger(log) && Number.isInteger(store))
    return found as DataVersion;
  throw new DataVersionError(
    `${file} does not say what version wrote this directory: restore the file from a copy. If only this file is damaged, and no newer ` +
      'Kuorum ever ran here, delete the file',
  );
}

const formats = ({ log, store }: DataVersion['format']): string => `log format ${log} and store format ${store}`;

/** Throws DataVersionError if this program cannot read the directory. Returns undefined if there is no data yet. */
export function checkDataVersion(dataDir: string): DataVersion | undefined {
  if (!existsSync(dataDir)) return undefined;
  const file = dataVersionFile(dataDir);
  if (!existsSync(file)) return existsSync(join(dataDir, 'store')) ? firstVersion : undefined;
  const found = parse(file, readFileSync(file, 'utf8'));
  if (found.format.log <= current.format.log && found.format.store <= current.format.store) return found;
  throw new DataVersionError(
    `${dataDir} was written by kuorum ${found.kuorum}, in ${formats(found.format)}; this is kuorum ${version}, which knows up to ` +
      `${formats(current.format)}. Run kuorum ${found.kuorum} or a newer one on this directory, or restore a backup made by an older version into ` +
      'another directory.',
  );
}

/** Records this program's version in the directory. */
export async function stampDataVersion(dataDir: string): Promise<void> {
  const text = `${JSON.stringify(current)}\n`;
  const file = dataVersionFile(dataDir);
  if (existsSync(file) && readFileSync(file, 'utf8') === text) return;
  await withDiskError('writing', file, async () => {
    await makeFolder(dataDir, 0o700);
    await writeWhole(file, text);
  });
}
