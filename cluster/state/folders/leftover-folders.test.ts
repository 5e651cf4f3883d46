import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { deleteLeftoverFolders } from './leftover-folders.ts';

const folderWith = (name: string, ...folders: readonly string[]): string => {
  const place = join(t.testdir(), name);
  for (const folder of folders) mkdirSync(join(place, folder), { recursive: true });
  return place;
};

void t.test('deleteLeftoverFolders deletes the node folders that a plain rm of a cluster left behind', async (t) => {
  const place = folderWith('left', 'node-1/kubelet/pods/x', 'node-12/tmp/x', 'node-volumes/pvc-1/x');
  t.ok(await deleteLeftoverFolders(place));
  t.notOk(existsSync(join(place, 'node-1')));
});

void t.test('a folder is not deleted unless it holds only a cluster’s leftovers', async (t) => {
  const others: Readonly<Record<string, readonly string[]>> = {
    'an unrelated folder beside the nodes': ['node-1/kubelet/pods', 'src'],
    'an unrelated folder inside a node': ['node-1/kubelet', 'node-1/src'],
    'nodes of another program': ['node-1/data'],
    'an empty folder': ['.'],
  };
  for (const [name, folders] of Object.entries(others)) {
    const place = folderWith(name, ...folders);
    t.notOk(await deleteLeftoverFolders(place), name);
    for (const folder of folders) t.ok(existsSync(join(place, folder)), `${name}: ${folder}`);
  }
  t.notOk(await deleteLeftoverFolders(join(t.testdirName, 'none')), 'no folder');
});
