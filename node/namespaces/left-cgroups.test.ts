import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { childrenOf } from '../../base/system/process-table.ts';
import { clusterCgroup, removeLeftoverCgroups } from './left-cgroups.ts';

const canMake = process.getuid?.() === 0 && existsSync('/sys/fs/cgroup');

void t.test(
  'removeLeftoverCgroups keeps the cgroups of running clusters and of other programs',
  { skip: !canMake && 'needs root and cgroups' },
  async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'kuorum-left-'));
    t.teardown(() => rmSync(folder, { recursive: true }));
    // plain folders stand in for the machine's cgroups, which other tests clean up at any time
    const root = join(folder, 'cgroup');
    const hierarchy = join(root, 'memory');
    const outer = join(folder, 'outer');
    mkdirSync(outer);
    const running = clusterCgroup(folder);
    writeFileSync(join(outer, 'first.sh'), `cluster=${running}; sleep 1000`);
    const first = spawn('sh', ['./first.sh'], { cwd: outer });
    const gone = `kuorum-${randomBytes(6).toString('hex')}`;
    const stranger = `${gone}-of-somebody`;
    const names = [gone, stranger, running];
    for (const name of names) mkdirSync(join(hierarchy, name, 'node-1', 'kubepods'), { recursive: true });
    t.teardown(() => {
      for (const pid of childrenOf(first.pid ?? 0)) process.kill(pid);
    });
    await eventually('the cluster’s script is running', () => childrenOf(first.pid ?? 0).length > 0);

    const removed = removeLeftoverCgroups(root);
    t.ok(removed.includes(gone));
    t.notOk(removed.includes(running));
    const left = readdirSync(hierarchy);
    t.strictSame(
      names.filter((name) => left.includes(name)),
      [stranger, running],
    );
    t.ok(existsSync(join(hierarchy, running, 'node-1', 'kubepods')));

    for (const pid of childrenOf(first.pid ?? 0)) process.kill(pid);
    await eventually('the cluster has ended', () => removeLeftoverCgroups(root).includes(running));
  },
);
