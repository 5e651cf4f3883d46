import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import t from 'tap';
import { saveSnapshot } from './save-snapshot.ts';
import { StoreConnection } from './store-connection.ts';

void t.test('saveSnapshot keeps the old file if the stream lacks a matching checksum', async (t) => {
  const folder = t.testdir({ 's.db': 'old' });
  const options = {
    address: { endpoints: ['http://127.0.0.1:1'], tls: {} },
    file: join(folder, 's.db'),
    signal: new AbortController().signal,
  };
  let bytes = 0;
  t.capture(StoreConnection.prototype, 'snapshot', () => Readable.from([{ blob: Buffer.alloc(bytes), version: '' }]));
  for (bytes of [0, 4096, 4096 + 32]) {
    await t.rejects(saveSnapshot(options), { message: /the snapshot is incomplete/ }, `${bytes} bytes`);
    t.strictSame(readdirSync(folder), ['s.db']);
    t.equal(readFileSync(options.file, 'utf8'), 'old');
  }
});
