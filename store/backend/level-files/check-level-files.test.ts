import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import { LevelBackend } from '../level-backend.ts';
import { checkLevelFiles } from './check-level-files.ts';
import { unsnappy } from './snappy.ts';

/** Creates a LevelDB database with table files and a write-ahead log. Some values are compressible. */
async function makeDatabase(t: Tap): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), 'kuorum-level-'));
  t.teardown(() => rmSync(directory, { recursive: true, force: true }));
  const random = seededRandom(3);
  const backend = await LevelBackend.open(directory);
  const noise = (bytes: number): Buffer => Buffer.from(Array.from({ length: bytes }, () => random.below(256)));
  async function* entries() {
    await Promise.resolve();
    for (let i = 0; i < 300; i++)
      yield [{ key: Buffer.from(`r${String(i).padStart(6, '0')}`), value: i % 2 ? noise(500) : Buffer.alloc(2000, i) }];
  }
  await backend.replace(entries());
  for (let i = 0; i < 40; i++) await backend.write([{ key: Buffer.from(`s${i}`), value: noise(1500) }]);
  await backend.close();
  const current = readFileSync(join(directory, 'current'), 'utf8').trim();
  return join(directory, current);
}
type Tap = { teardown(action: () => void): void };

void t.test(
  'an intact database has no faults, and each flipped bit of a table or log is found with its file and offset',
  async (t) => {
    const database = await makeDatabase(t);
    const names = readdirSync(database).filter((name) => /\.(ldb|log)$|^MANIFEST/.test(name));
    t.ok(names.some((name) => name.endsWith('.ldb')) && names.some((name) => name.endsWith('.log')), names.join());
    t.match(checkLevelFiles(database), { faults: { length: 0 }, torn: { length: 0 }, files: names.length });
    const random = seededRandom(5);
    for (const name of names) {
      const file = join(database, name);
      const sound = readFileSync(file);
      for (let i = 0; i < 40; i++) {
        const at = random.below(sound.length);
        // a table's footer has zeros between its block handles and the magic number. Skip them: nothing checks them
        if (name.endsWith('.ldb') && at >= sound.length - 48 && at < sound.length - 8) continue;
        const copy = Buffer.from(sound);
        copy[at]! ^= 1 << random.below(8);
        writeFileSync(file, copy);
        const { faults, torn } = checkLevelFiles(database);
        const [found] = [...faults, ...torn];
        if (found?.file !== file) t.fail(`${name}: byte ${at} was flipped unnoticed`);
        else if (found.offset > at + 48)
          t.fail(`${name}: byte ${at} was flipped, but the check reported offset ${found.offset}`);
      }
      writeFileSync(file, sound);
    }
    t.match(checkLevelFiles(database), { faults: { length: 0 }, torn: { length: 0 } });
  },
);

void t.test('a cut-off last record counts as a torn write, but damage before intact records is a fault', async (t) => {
  const database = await makeDatabase(t);
  const file = join(
    database,
    readdirSync(database).find((name) => name.endsWith('.log'))!,
  );
  const sound = readFileSync(file);
  writeFileSync(file, sound.subarray(0, sound.length - 10));
  t.match(checkLevelFiles(database), { faults: { length: 0 }, torn: [{ file, what: 'a record is cut off' }] });
  const middle = Buffer.from(sound);
  middle[100]! ^= 1;
  writeFileSync(file, middle);
  t.match(checkLevelFiles(database), {
    faults: [{ file, offset: 0, what: 'a record does not match its checksum' }],
    torn: { length: 0 },
  });
});

void t.test('half-written files left by a crash do not count as faults, and the database opens', async (t) => {
  const database = await makeDatabase(t);
  const table = readdirSync(database).find((name) => name.endsWith('.ldb'))!;
  writeFileSync(join(database, '000900.ldb'), readFileSync(join(database, table)).subarray(0, 5000));
  writeFileSync(join(database, 'MANIFEST-000901'), 'half');
  t.match(checkLevelFiles(database), { faults: { length: 0 } });
  await t.resolves(async () => (await LevelBackend.open(dirname(database))).close());
});

void t.test('a database with a damaged table does not open, and stays as it is', async (t) => {
  const database = await makeDatabase(t);
  const names = readdirSync(database);
  const file = join(
    database,
    names.find((name) => name.endsWith('.ldb'))!,
  );
  const sound = readFileSync(file);
  const random = seededRandom(7);
  // flip one bit in the data, and others in the 500 bytes before the footer, which hold the filter and index blocks
  const offsets = [10, ...Array.from({ length: 30 }, () => sound.length - 49 - random.below(500))];
  for (const at of offsets) {
    const copy = Buffer.from(sound);
    copy[at]! ^= 1 << random.below(8);
    writeFileSync(file, copy);
    const named = `${file}, byte ${checkLevelFiles(database).faults[0]?.offset}: a block does not match its checksum`;
    await t.rejects(LevelBackend.open(dirname(database)), { kind: 'corrupt', message: named });
  }
  t.strictSame(readdirSync(database), names);
});

void t.test('unsnappy: literals, and copies that overlap themselves', (t) => {
  t.equal(unsnappy(Buffer.from('0c086162631503', 'hex'))?.toString(), 'abcabcabcabc');
  for (const malformed of ['', '05', '0c086162', '0c086162631509', 'ffffffffff']) {
    t.equal(unsnappy(Buffer.from(malformed, 'hex')), undefined, malformed);
  }
  t.end();
});

void t.test('unsnappy: back-references of all lengths and short offsets repeat earlier bytes', async (t) => {
  const literal = 'abcdefghijklmnop';
  const wrong: string[] = [];
  for (let back = 1; back <= literal.length; back++) {
    for (let length = 1; length <= 64; length++) {
      const copy = [((length - 1) << 2) | 2, back, 0];
      const bytes = Buffer.from([literal.length + length, (literal.length - 1) << 2, ...Buffer.from(literal), ...copy]);
      const expected = literal.padEnd(literal.length + length, literal.slice(-back));
      if (unsnappy(bytes)?.toString() !== expected) wrong.push(`${length} bytes from ${back} back`);
    }
  }
  t.strictSame(wrong, []);
});
