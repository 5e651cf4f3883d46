import t from 'tap';
import type { ChaosCluster } from '../cluster/chaos-cluster.ts';
import type { InjectionContext } from './injector.ts';
import type { ScheduledFault } from './scheduled-fault.ts';
import { crashAt, fullDisk } from './disk-faults.ts';
import { partition, resetLinks, slowLink } from './network-faults.ts';

/** Returns a fake cluster. Its member hits the fault point `hits` times, and exits if `ends` is true. */
function clusterOf(hits: number, ends: boolean) {
  const done: string[] = [];
  let armed = false;
  const cluster = {
    expectEnd: () => {},
    cancelExpectedEnd: () => void done.push('forgiven'),
    faultPoint: (_: string, __: string, terms?: string) => Promise.resolve(void (armed = terms !== undefined)),
    faultHits: () => Promise.resolve(3 + (armed ? hits : 0)),
    ended: () => Promise.resolve(ends),
    isRunning: () => !ends,
    logTail: () => 'ENOSPC: no space left on device',
    kill: () => Promise.resolve(void done.push('killed')),
    start: () => void done.push('started'),
  };
  return { cluster: cluster as unknown as ChaosCluster, done };
}

const cases: Readonly<Record<string, [hits: number, ends: boolean, problem: RegExp | undefined, done: string[]]>> = {
  'exits and gives the reason': [1, true, undefined, ['started']],
  'keeps running after the error': [2, false, /replica-1 kept running after ENOSPC at /, ['killed', 'started']],
};

for (const [name, [hits, ends, problem, expected]] of Object.entries(cases)) {
  void t.test(`full-disk: a member that ${name} is ${problem ? 'a violation' : 'not a violation'}`, async (t) => {
    const { cluster, done } = clusterOf(hits, ends);
    const scheduled = { strength: 0.2 } as ScheduledFault;
    const injected = await fullDisk({ cluster, victims: ['replica-1'], scheduled } as unknown as InjectionContext);
    const found = await injected.heal();
    if (problem === undefined) t.equal(found, undefined);
    else t.match(found, problem);
    t.strictSame(done, expected);
  });
}

void t.test('a disk fault or crash that never triggers is left out, and the member keeps running', async (t) => {
  for (const inject of [fullDisk, crashAt]) {
    const { cluster, done } = clusterOf(0, false);
    const context = { cluster, victims: ['replica-1'], scheduled: { strength: 0 } } as unknown as InjectionContext;
    await t.rejects(inject(context), { name: /^NotNowError$/, message: 'replica-1 did not reach raftBeforeSave' });
    t.strictSame(done, ['forgiven']);
  }
});

void t.test('a partition stays in effect while another fault on the same link begins and ends', async (t) => {
  for (const other of [partition, slowLink, resetLinks]) {
    const modes = new Map<string, string>();
    const cluster = {
      names: ['a', 'b', 'c'],
      network: { set: (from: string, to: string, mode: string) => modes.set(from + to, mode) },
    };
    const on = (victim: string) =>
      ({ cluster, victims: [victim], scheduled: { strength: 0 } }) as unknown as InjectionContext;
    const cut = await partition(on('a'));
    const second = await other(on('b'));
    t.equal(modes.get('ab'), 'drop');
    await second.heal();
    t.strictSame([modes.get('ab'), modes.get('bc')], ['drop', 'pass']);
    await cut.heal();
    t.strictSame(new Set(modes.values()), new Set(['pass']));
  }
});
