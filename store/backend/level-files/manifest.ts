import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { WireReader } from '../../../wire/proto/wire-reader.ts';
import { scanLevelLog } from './log-scan.ts';

/**
 * The manifest is a log of changes to the list of tables. Each change is a tag followed by fields: numbers (n) or
 * length-prefixed bytes (b). https://github.com/google/leveldb/blob/main/db/version_edit.cc
 */
const removesTable = 6;
const addsTable = 7;
const fieldsByTag: Partial<Record<number, string>> = { 1: 'b', 5: 'nb', [removesTable]: 'nn', [addsTable]: 'nnnbb' };

export const tableFile = (database: string, number: number): string =>
  join(database, `${String(number).padStart(6, '0')}.ldb`);

/**
 * Finds the manifest and the tables that a closed database uses. A crash can also leave unused, half-written files,
 * which LevelDB deletes at the next open. Missing files are left out, because LevelDB itself reports them.
 */
export function filesInUse(database: string): { manifests: string[]; tables: string[] } {
  const current = join(database, 'CURRENT');
  const name = existsSync(current) ? /^MANIFEST-\d+/.exec(readFileSync(current, 'latin1')) : null;
  const manifests = [...(name ?? [])].map((found) => join(database, found)).filter(existsSync);
  const reader = new WireReader(Buffer.concat(manifests.flatMap((file) => scanLevelLog(readFileSync(file)).payloads)));
  const tables = new Set<number>();
  while (reader.pos < reader.bytes.length) {
    const tag = reader.uint32();
    const kinds = (fieldsByTag[tag] ?? 'n').split('');
    const [, number = 0] = kinds.map((kind) => (kind === 'n' ? reader.uint64() : reader.bytesField().length));
    if (tag === addsTable) tables.add(number);
    if (tag === removesTable) tables.delete(number);
  }
  return { manifests, tables: [...tables].map((number) => tableFile(database, number)).filter(existsSync) };
}
