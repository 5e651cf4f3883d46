import t from 'tap';
import { allPathsOf, mountsIn, mountsToProtect, outermost, withTopFolders } from './machine-mounts.ts';

const mountinfo = `26 32 0:24 / /proc rw,relatime - proc proc rw
32 2 254:0 / / rw,relatime - ext4 /dev/vda rw
33 32 0:30 / /home/my\\040disk rw,nosuid,nodev - ext4 /dev/vdb rw
34 32 0:31 / /snap/core ro,nodev - squashfs /dev/loop0 ro
35 32 0:32 / /run rw,nosuid - tmpfs tmpfs rw
36 35 0:33 / /run/user/1000 rw,nosuid - tmpfs tmpfs rw
37 32 0:34 / /mnt rw - ext4 /dev/vdc rw
38 37 0:35 / /mnt rw,noexec - ext4 /dev/vdd rw
`;

void t.test('mountsToProtect finds the mounts that a node could write to', (t) => {
  t.strictSame(mountsToProtect(mountsIn(mountinfo)), [
    { path: '/', options: 'ro,relatime' },
    { path: '/home/my disk', options: 'ro,nosuid,nodev' },
    { path: '/run', options: 'ro,nosuid' },
    { path: '/run/user/1000', options: 'ro,nosuid' },
    { path: '/mnt', options: 'ro,noexec' },
  ]);
  t.end();
});

void t.test('withTopFolders adds an entry for each top-level folder that is not a mount point', (t) => {
  const mounts = [
    { path: '/', options: 'rw,relatime' },
    { path: '/home', options: 'rw,nosuid' },
  ];
  t.strictSame(withTopFolders(mounts, ['home', 'usr']).at(-1), { path: '/usr', options: 'rw,relatime' });
  t.equal(withTopFolders(mounts, ['home', 'usr']).length, 3);
  t.end();
});

void t.test('outermost drops each path that lies inside another path of the list', (t) => {
  t.strictSame(outermost(['/a/b', '/a', '/ab', '/a', '/c/d']), ['/a', '/ab', '/c/d']);
  t.end();
});

void t.test('allPathsOf also finds a folder through bind mounts of its ancestors', (t) => {
  const binds = `${mountinfo}40 32 254:0 / /distro ro - ext4 /dev/vda rw
41 32 254:0 /home /srv/homes rw - ext4 /dev/vda rw
42 32 254:0 /usr /srv/usr rw - ext4 /dev/vda rw`;
  t.strictSame(allPathsOf('/home/ann', binds), ['/home/ann', '/distro/home/ann', '/srv/homes/ann']);
  t.strictSame(allPathsOf('/home/my disk/ann', binds), ['/home/my disk/ann']);
  t.end();
});
