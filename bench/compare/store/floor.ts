import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../../testing/ports.ts';
import { cpuSeconds, threadSeconds } from '../../load/process-usage.ts';
import type { BenchRun } from '../../run/bench-run.ts';
import { measureTemporary } from '../../run/measure-temporary.ts';
import type { StoreTarget } from '../../targets/store-target.ts';
import type { StoreWorkload } from '../../workloads/store-workloads.ts';

const program = fileURLToPath(new URL('floor-member.ts', import.meta.url));

async function withFloor(use: (target: StoreTarget) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-floor-'));
  const ports = (await freePorts(3)).map(String);
  const members: ChildProcess[] = [];
  try {
    // the leader starts last, and also gets the followers' ports as arguments
    for (const own of [[ports[1]!], [ports[2]!], ports]) {
      const args = [...process.execArgv, program, join(folder, own[0]!), ...own];
      const member = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] });
      members.push(member);
      await once(member.stdout, 'readable');
    }
    const leader = members.at(-1)!.pid!;
    const usage: StoreTarget['usage'] = () =>
      Promise.resolve({
        all: members.reduce((sum, { pid }) => sum + cpuSeconds(pid!), 0),
        leaderThreads: threadSeconds(leader),
      });
    await use({ urls: [`http://127.0.0.1:${ports[0]}`], access: {}, prefix: '/', usage });
  } finally {
    for (const member of members) member.kill('SIGKILL');
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Measures put workloads on the baseline: three processes of floor-member.ts, a minimal replicated log. */
export const measureFloor = (run: BenchRun, workloads: readonly StoreWorkload[]): Promise<void> =>
  measureTemporary<StoreTarget, StoreTarget>(
    run,
    {
      sides: [{ api: 'etcd', target: 'floor', replicas: 3, hasTls: false }],
      withStarted: (_, use) => withFloor(use),
      subjectOf: (target) => Promise.resolve(target),
    },
    workloads,
  );
