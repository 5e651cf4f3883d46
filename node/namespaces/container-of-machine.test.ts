import t from 'tap';
import { containerOfMachine } from './container-of-machine.ts';

const entries = [
  { name: 'usr', isFolder: true },
  { name: 'proc', isFolder: true },
  { name: 'bin', link: 'usr/bin' },
  { name: 'swapfile', isFolder: false },
];
const ids = { uid: 1001, gid: 1002, uids: [{ first: 100_000, count: 65_536 }], gids: undefined };

void t.test('containerOfMachine mounts host folders and a fresh /proc, and recreates host symlinks', (t) => {
  const { config, links } = containerOfMachine(entries, ids, '/data');
  t.strictSame(
    config.mounts.map(({ destination, type }) => [destination, type]),
    [
      ['/proc', 'proc'],
      ['/usr', 'none'],
    ],
  );
  t.strictSame(links, [{ name: 'bin', link: 'usr/bin' }]);
  t.equal(config.process.cwd, '/data');
  t.end();
});

void t.test('containerOfMachine maps only root if the user lacks subordinate UIDs or GIDs', (t) => {
  const alone = containerOfMachine(entries, ids, '/').config.linux;
  t.strictSame(alone.uidMappings, [{ containerID: 0, hostID: 1001, size: 1 }]);
  t.strictSame(alone.gidMappings, [{ containerID: 0, hostID: 1002, size: 1 }]);
  const all = containerOfMachine(entries, { ...ids, gids: ids.uids }, '/').config.linux;
  t.strictSame(all.gidMappings.at(-1), { containerID: 1, hostID: 100_000, size: 65_535 });
  t.end();
});
