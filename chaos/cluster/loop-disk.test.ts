import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { messageOf } from '../../base/message-of.ts';
import { writeWhole, writeWholeSync } from '../../base/files/write-whole.ts';
import { selfSigned } from '../../cli/etcd/self-signed.ts';
import { LoopDisk } from './loop-disk.ts';

t.setTimeout(300_000); // busy machines are slow
const folder = mkdtempSync(join(tmpdir(), 'kuorum-loop-disk-'));
const dir = join(folder, 'disk');
const disk = await LoopDisk.create(dir).catch(messageOf);
t.teardown(() => rmSync(folder, { recursive: true, force: true }));

const read = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');

void t.test(
  'synced files survive a power cut, and unsynced ones do not',
  { skip: typeof disk === 'string' && disk },
  async (t) => {
    if (typeof disk === 'string') return;
    const paths = [join(dir, 'key'), join(dir, 'new', 'state'), join(dir, 'unsynced')] as const;
    try {
      await writeWhole(paths[0], 'key');
      writeWholeSync(paths[1], 'state');
      const pair = Object.values(await selfSigned(join(dir, 'tls'), ['localhost'], 1));
      const pems = pair.map(read);
      writeFileSync(paths[2], 'text');
      await disk.cutPower();
      t.strictSame(paths.map(read), ['key', 'state', '']);
      t.strictSame(pair.map(read), pems, 'the certificate and key of --auto-tls survive');
    } finally {
      await disk.close();
    }
    t.strictSame(readdirSync(folder), ['disk'], 'close() deletes the disk image');
    t.equal(read(paths[0]), 'key', 'after close(), the disk’s files are still in the folder');
  },
);
