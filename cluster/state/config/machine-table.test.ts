import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import t from 'tap';
import { DamagedStateError, haltFileOf, haltOf, readStateFile } from './machine-table.ts';

void t.test('haltOf gives a reason unless the file is known to be missing', async (t) => {
  const root = t.testdir({ none: {}, told: { link: { halted: 'a copy\n' } }, empty: { link: { halted: '' } } });
  const file = haltFileOf(join(root, 'unreadable'));
  mkdirSync(dirname(file), { recursive: true });
  symlinkSync(file, file);
  t.equal(haltOf(join(root, 'none')), undefined);
  t.equal(haltOf(join(root, 'told')), 'a copy');
  t.match(haltOf(join(root, 'empty')), /`kuorum logs link`.* delete \S+\/empty\/link\/halted/);
  t.match(haltOf(join(root, 'unreadable')), /halted cannot be read \(ELOOP/);
});

void t.test('readStateFile tells a missing, a damaged and an unreadable file apart', async (t) => {
  const root = t.testdir({ damaged: '{', folder: {} });
  const read = (name: string) => (): unknown => readStateFile(join(root, name));
  symlinkSync('unreadable', join(root, 'unreadable'));
  for (const name of ['missing', 'damaged/missing']) t.equal(read(name)(), undefined);
  for (const name of ['damaged', 'folder']) t.throws(read(name), { message: /is damaged .*kuorum reset/ });
  t.throws(read('unreadable'), { message: /unreadable cannot be read \(ELOOP[^`]*$/ });
  // with this class, components keep their last layout, and `kuorum down` works
  assert.throws(read('unreadable'), DamagedStateError);
});
