import { mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { idsInUse, ImageRecords, type ImageRecord } from './image-records.ts';

const names = (records: readonly { readonly name: string }[]): string[] => records.map(({ name }) => name).sort();

void t.test('list reads the records again only when their folder has changed', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-records-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const ours = new ImageRecords(folder, false);
  const others = new ImageRecords(folder, false);
  await others.put({ name: 'a', image: 'sha256:1' });
  t.strictSame(names(await ours.list()), ['a']);
  await others.put({ name: 'b', image: 'sha256:2' });
  t.strictSame(names(await ours.list()), ['a', 'b'], 'list notices two changes in quick succession');

  const aMinuteAgo = Date.now() / 1000 - 60;
  utimesSync(folder, aMinuteAgo, aMinuteAgo);
  t.strictSame(names(await ours.list()), ['a', 'b']);
  for (const file of readdirSync(folder)) writeFileSync(join(folder, file), ''); // keeps the folder's mtime
  t.strictSame(names(await ours.list()), ['a', 'b'], 'the emptied files were not read again');
  await others.put({ name: 'c', image: 'sha256:3' });
  t.strictSame(names(await ours.list()), ['c'], 'the files are read again after another process adds one');
});

void t.test('the successor of an image stays in use, also for a container of an older version', async (t) => {
  const names: ImageRecord[] = [
    { name: 'app:dev', image: 'new', isLoaded: true },
    { name: 'tool:1', image: 'tool', isLoaded: true },
    { name: 'db:1', image: 'db' },
  ];
  const usedBy = (use: Omit<ImageRecord, 'name'>): string[] => [...idsInUse([{ name: 'container', ...use }], names)];
  t.strictSame(usedBy({ image: 'old', names: ['app:dev'] }), ['old', 'new']);
  t.strictSame(usedBy({ image: 'old' }), ['old', 'new', 'tool']);
  t.strictSame(usedBy({ image: 'new' }), ['new']);
});
