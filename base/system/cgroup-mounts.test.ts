import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { agentsCgroup, cgroupMountsIn, findCgroupParent, enterDelegatedCgroup } from './cgroup-mounts.ts';
import type { CgroupMounts } from './cgroup-mounts.ts';

void t.test('mounts of both versions of cgroups are found', (t) => {
  const { controllers, unified } = cgroupMountsIn(
    [
      '24 1 0:21 / /proc rw,relatime - proc proc rw',
      '30 29 0:26 / /sys/fs/cgroup/cpu,cpuacct rw,relatime shared:9 - cgroup cgroup rw,cpu,cpuacct',
      '31 29 0:27 / /sys/fs/cgroup/memory rw,relatime - cgroup cgroup rw,memory',
      '32 29 0:28 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw,nsdelegate',
    ].join('\n'),
  );
  t.strictSame(Object.fromEntries(controllers), {
    cpu: '/sys/fs/cgroup/cpu,cpuacct',
    cpuacct: '/sys/fs/cgroup/cpu,cpuacct',
    memory: '/sys/fs/cgroup/memory',
  });
  t.equal(unified, '/sys/fs/cgroup/unified');
  t.end();
});

void t.test('next to v2, the mounts of v1 count only if one of them can limit resources', (t) => {
  const v2 = '35 24 0:30 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw,nsdelegate';
  const v1 = (name: string): string => `99 35 0:50 / /sys/fs/cgroup/${name} rw - cgroup cgroup rw,${name}`;
  const found = (...lines: string[]): string[] => [...cgroupMountsIn(lines.join('\n')).controllers.keys()];
  t.strictSame(found(v2, v1('net_cls')), []);
  t.strictSame(found(v2, v1('net_cls'), v1('pids')), ['net_cls', 'pids']);
  t.strictSame(found(v1('net_cls')), ['net_cls']);
  t.end();
});

void t.test(
  'container cgroups are created next to the nodes’ cgroup, if this process may create cgroups',
  async (t) => {
    const folder = t.testdir({
      'cgroup.subtree_control': '',
      scope: { 'cgroup.controllers': 'cpu memory', 'cgroup.subtree_control': 'cpu memory', [agentsCgroup]: {} },
    });
    const place = (own: string, mounts: Partial<CgroupMounts> = {}) =>
      findCgroupParent({ controllers: new Map(), unified: folder, ...mounts }, own);
    t.hasStrict(await place(`/scope/${agentsCgroup}`), { base: '/scope' });
    t.match(await place('/user.slice/terminal.scope'), { base: '' });
    t.match(await place('/', { unified: join(folder, 'scope', agentsCgroup) }), { base: undefined });
    t.match(await place('/', { unified: undefined }), { base: undefined });
    const controllers = new Map([
      ['cpu', folder],
      ['memory', join(folder, 'absent')],
    ]);
    t.match(await place('/', { controllers }), { base: undefined });
  },
);

void t.test('the process moves into a child cgroup only if no other process shares its cgroup', async (t) => {
  const root = t.testdir({
    'alone.service': { 'cgroup.procs': `${process.pid}\n`, own: '0::/alone.service\n' },
    'shared.scope': { 'cgroup.procs': `1\n${process.pid}\n`, own: '0::/shared.scope\n' },
  });
  for (const unit of ['alone.service', 'shared.scope', 'absent'])
    await enterDelegatedCgroup(root, join(root, unit, 'own'));
  t.equal(readFileSync(join(root, 'alone.service', agentsCgroup, 'cgroup.procs'), 'utf8'), String(process.pid));
  t.equal(existsSync(join(root, 'shared.scope', agentsCgroup)), false);
});
