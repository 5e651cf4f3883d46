/**
 * Measures our controllers and scheduler, then those of Kubernetes, on the same Kuorum API server with simulated nodes:
 * a Deployment scales up from 0 and is updated, a namespace full of objects is deleted, and a node fails.
 *
 *   npm run bench -- controllers [--rounds 1] [--nodes 1000] [--pods 3000] [--objects 10000] [--lost 100] [--whole]
 *   [--limited]
 *
 * With --whole, the real controllers and scheduler work on a real kube-apiserver and etcd, and CPU time and memory are
 * measured for each side's whole control plane. The real controllers send only 20 requests per second by default, so a
 * run would take an hour. They run without that limit unless you pass --limited. The benchmark needs
 * kube-controller-manager and kube-scheduler (npm run peers).
 */
import { scriptFlags } from '../../../base/testing/script-flags.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { loadKubeconfig } from '../../../client/kubeconfig.ts';
import { LoggedProcess } from '../../../testing/logged-process.ts';
import { versionOf } from '../../run/run-bench.ts';
import { ControlPlane, realEtcd, realProgram } from '../api/control-plane.ts';
import { ControllerWork } from './controller-work.ts';
import { cpuSeconds, residentBytes } from '../../load/process-usage.ts';
import { Results } from '../report/comparison.ts';

const { values: flags } = scriptFlags(import.meta.url, {
  options: {
    rounds: { type: 'string', default: '1' },
    nodes: { type: 'string', default: '1000' },
    pods: { type: 'string', default: '3000' },
    objects: { type: 'string', default: '10000' },
    lost: { type: 'string', default: '100' },
    whole: { type: 'boolean', default: false },
    limited: { type: 'boolean', default: false },
  },
});
const manager = realProgram('kube-controller-manager');
const scheduler = realProgram('kube-scheduler');
const limits = flags.limited ? [] : ['--kube-api-qps=10000', '--kube-api-burst=10000'];
/** Both sides detect unreachable nodes with the same settings. */
const nodeFlags = ['--node-monitor-grace-period=20s', '--node-monitor-period=1s'];

/** For each side, the programs with their flags. */
const sides = {
  kuorum: [
    ['kuorum', 'controller-manager', ...nodeFlags],
    ['kuorum', 'scheduler'],
  ],
  real: [
    [manager, '--secure-port=0', ...nodeFlags, ...limits],
    [scheduler, '--secure-port=0', ...limits],
  ],
};
type Side = keyof typeof sides;
const results = new Results();

/** Runs the scenarios with one side's programs, and records the duration, CPU time and memory of each. */
async function measure(group: ControlPlane, side: Side, work: ControllerWork): Promise<void> {
  const common = [`--kubeconfig=${group.kubeconfig}`, '--leader-elect=false'];
  const running = sides[side].map(([program = '', ...args]) => new LoggedProcess(program, [...args, ...common]));
  const sum = (of: (pid: number) => number): number => running.reduce((total, { pid }) => total + of(pid), 0);
  const totalCpuSeconds = (): number => sum(cpuSeconds) + (flags.whole ? group.cpuSeconds() : 0);
  try {
    const namespace = `bench-${side}`;
    await work.prepare(namespace);
    for (const [part, run] of Object.entries(work.parts(namespace))) {
      const before = totalCpuSeconds();
      const seconds = await run();
      const cost = {
        seconds,
        'CPU seconds': totalCpuSeconds() - before,
        MB: sum(residentBytes) / 1e6 + (flags.whole ? group.residentMB() : 0),
      };
      results.add(part, side, cost);
      console.log(`${part}: ${side}`, cost);
    }
    await work.cleanUp(namespace);
  } finally {
    await Promise.all(running.map((program) => program.stop()));
  }
}

/** Measures the named sides one after the other, on the same API server and store. */
async function measureOn(group: ControlPlane, names: readonly Side[]): Promise<void> {
  const client = createKubeClient(loadKubeconfig(group.kubeconfig));
  const [nodes, pods, objects, lost] = [flags.nodes, flags.pods, flags.objects, flags.lost].map(Number);
  const work = new ControllerWork(client, { nodes: nodes!, pods: pods!, objects: objects!, lost: lost! });
  try {
    await work.startNodes(group.store.folder);
    for (const side of names) await measure(group, side, work);
  } finally {
    await work.stop();
    await client.close();
  }
}

for (let round = 1; round <= Number(flags.rounds); round++) {
  await ControlPlane.with('kuorum', 1, (plane) => measureOn(plane, flags.whole ? ['kuorum'] : ['kuorum', 'real']));
  if (flags.whole) await ControlPlane.with('etcd', 1, (plane) => measureOn(plane, ['real']));
}
const whole = flags.whole ? [realProgram('kube-apiserver'), realEtcd()] : [];
results.report([...new Set([manager, scheduler, ...whole].map(versionOf))]);
