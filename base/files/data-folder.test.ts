import { execFileSync, spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { hasOwnNetwork, inOwnNetwork, ownNamespaces } from '../../node/kubelet/testing/own-network.ts';
import { seededRandom } from '../random.ts';
import { deleteFolder, hasContent, moveFolder } from './data-folder.ts';

/** Returns a folder with the mount points `disk-1` and `disk-2`, of 1 MiB each. */
function folderWithDisks(t: Test): string {
  const root = mkdtempSync(join(tmpdir(), 'kuorum-disks-'));
  const disks = [join(root, 'disk-1'), join(root, 'disk-2')];
  for (const disk of disks) {
    mkdirSync(disk);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', disk]);
  }
  mkdirSync(join(root, 'disk-1', 'lost+found'));
  t.teardown(() => {
    execFileSync('umount', disks);
    rmSync(root, { recursive: true });
  });
  return root;
}

function write(dir: string, data: string): void {
  mkdirSync(join(dir, 'store'), { recursive: true });
  writeFileSync(join(dir, 'store', 'data'), data);
}

const read = (dir: string): string | undefined =>
  hasContent(dir) ? readFileSync(join(dir, 'store', 'data'), 'utf8') : undefined;

if (!hasOwnNetwork) {
  const skip = spawnSync('unshare', [...ownNamespaces, 'true']).status !== 0 && 'needs root on Linux';
  void t.test('data folders on mount points', { skip }, inOwnNetwork);
} else {
  const skip = !readFileSync('/proc/filesystems', 'utf8').includes('overlay') && 'needs overlayfs';
  void t.test("folders in a container image's layer can be moved and deleted", { skip }, async (t) => {
    const cwd = join(folderWithDisks(t), 'disk-1');
    for (const name of ['a', 'b']) write(join(cwd, 'lower', name), name);
    for (const name of ['upper', 'work', 'merged']) mkdirSync(join(cwd, name));
    const layers = 'lowerdir=lower,upperdir=upper,workdir=work,redirect_dir=nofollow';
    execFileSync('mount', ['-t', 'overlay', '-o', layers, 'overlay', 'merged'], { cwd });
    t.teardown(() => execFileSync('umount', ['merged'], { cwd }));
    const at = (name: string): string => join(cwd, 'merged', name);
    moveFolder(at('a'), at('c'));
    deleteFolder(at('b'));
    t.strictSame(['a', 'b', 'c'].map(at).map(existsSync), [false, false, true]);
    t.equal(read(at('c')), 'a');
  });

  void t.test('random moves and deletions have the same effect on mount points as on plain folders', async (t) => {
    const root = folderWithDisks(t);
    const names = ['disk-1', 'disk-2', 'plain-1', 'plain-2'];
    const dirs = names.map((name) => join(root, name));
    const model = new Map<string, string>();
    const random = seededRandom(1);
    for (let step = 0; step < 150; step++) {
      const from = dirs[random.below(dirs.length)]!;
      const to = dirs[random.below(dirs.length)]!;
      if (model.has(to)) {
        deleteFolder(from);
        model.delete(from);
      } else if (model.has(from)) {
        moveFolder(from, to);
        model.set(to, model.get(from)!).delete(from);
      } else {
        write(to, `${step}`);
        model.set(to, `${step}`);
      }
      t.strictSame(
        dirs.map(read),
        dirs.map((dir) => model.get(dir)),
      );
      for (const dir of model.keys()) t.match(readdirSync(dir).join(), /^(lost\+found,)?store$/);
      t.strictSame(
        readdirSync(root),
        names.filter((name) => name.startsWith('disk') || model.has(join(root, name))),
      );
    }
    t.ok(existsSync(join(root, 'disk-1', 'lost+found')));
  });

  void t.test('a move to a disk that is too small changes nothing', async (t) => {
    const root = folderWithDisks(t);
    write(join(root, 'large'), 'x'.repeat(2 ** 21));
    t.throws(() => moveFolder(join(root, 'large'), join(root, 'disk-1')), { code: 'ENOSPC' });
    t.equal(read(join(root, 'large'))?.length, 2 ** 21);
    t.equal(read(join(root, 'disk-1')), undefined);
  });

  void t.test('a move follows a symlink to a disk, and a move off the disk creates a 0700 folder', async (t) => {
    const root = folderWithDisks(t);
    symlinkSync('disk-2', join(root, 'link'));
    write(join(root, 'plain'), 'a');
    moveFolder(join(root, 'plain'), join(root, 'link'));
    t.equal(read(join(root, 'disk-2')), 'a');
    moveFolder(join(root, 'disk-2'), join(root, 'aside'));
    t.equal(statSync(join(root, 'aside')).mode & 0o777, 0o700);
  });
}
