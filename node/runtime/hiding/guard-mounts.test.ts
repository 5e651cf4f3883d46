import { mkdirSync, readdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import t from 'tap';
import { guardMounts } from './guard-mounts.ts';
import { PathRules } from './path-rules.ts';

const top = realpathSync(t.testdir());
const home = join(top, 'ann');
const files =
  '.netrc .ssh/id .kube/config .kube/cache/a notes src/app/.kuorum/pki/key src/app/.kuorum/node-volumes/a dotfiles/aws/key';
for (const file of files.split(' ')) {
  mkdirSync(dirname(join(home, file)), { recursive: true });
  writeFileSync(join(home, file), '');
}
symlinkSync('dotfiles/aws', join(home, '.aws'));
symlinkSync('/dev/null', join(home, '.history'));
symlinkSync('.ssh', join(home, 'keys'));
const data = join(home, 'src/app/.kuorum');
const paths = { homes: [home], hidden: [data], shown: [join(data, 'node-volumes'), join(home, '.kube/cache')] };
const rules = await PathRules.of(paths);

void t.test('checkShown refuses hidden paths, even if reached by a symlink or not created yet', async (t) => {
  for (const path of ['.ssh/id', 'keys', '.new/a', '.kube', 'dotfiles/aws', 'src/../.netrc', 'src/app/.kuorum/new']) {
    await t.rejects(rules.checkShown(`${home}/${path}`), /is hidden from pods.* nodes\.readablePaths/, path);
  }
  for (const path of ['', 'notes', 'src/.git', '.kube/cache/a', 'src/app/.kuorum/node-volumes/new', '.history']) {
    await t.resolves(rules.checkShown(`${home}/${path}`), path);
  }
});

let containers = 0;
/** Returns a line per mount. A mount that hides a path is shown as `cover`, followed by the names still visible. */
async function guarded(mount: object, given = rules): Promise<string[]> {
  const folder = join(top, `container-${containers++}`);
  const mounts = await guardMounts([{ hostPath: home, containerPath: '/mnt', ...mount }], given, folder);
  const lines = mounts.map(({ containerPath, hostPath, readonly }) => {
    if (!hostPath.startsWith(folder)) return `${containerPath} ${readonly === true ? 'ro' : 'rw'}`;
    return `${containerPath} cover ${containerPath.endsWith('rc') ? '' : readdirSync(hostPath).join(' ')}`.trim();
  });
  return lines.toSorted();
}

void t.test('guardMounts exposes only the non-hidden entries of a read-only home folder', async (t) => {
  t.strictSame(await guarded({ readonly: true }), [
    '/mnt cover .kube dotfiles keys notes src',
    '/mnt/.kube/cache ro',
    '/mnt/dotfiles ro',
    '/mnt/dotfiles/aws cover',
    '/mnt/notes ro',
    '/mnt/src ro',
    '/mnt/src/app/.kuorum cover node-volumes',
    '/mnt/src/app/.kuorum/node-volumes ro',
  ]);
});

void t.test('guardMounts hides each dotfile of a writable home with a separate mount', async (t) => {
  t.strictSame((await guarded({})).slice(0, 5), [
    '/mnt rw',
    '/mnt/.kube cover cache',
    '/mnt/.kube/cache rw',
    '/mnt/.netrc cover',
    '/mnt/.ssh cover',
  ]);
});

void t.test('guardMounts exposes only the `shown` paths of a hidden home folder', async (t) => {
  const hidden = await PathRules.of({ homes: [home], hidden: [home], shown: [join(home, 'notes')] });
  t.strictSame(await guarded({ hostPath: top }, hidden), ['/mnt rw', '/mnt/ann cover notes', '/mnt/ann/notes rw']);
});

void t.test('guardMounts hides nothing in a mount with Bidirectional propagation', async (t) => {
  t.strictSame(await guarded({ propagation: 2 }), ['/mnt rw']);
});
