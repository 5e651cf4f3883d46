/**
 * Measures our controllers and scheduler, and after them the real ones, on the same Kuorum API server with simulated
 * nodes: a Deployment grows from 0 pods, it is updated, a namespace full of objects is deleted, and a node fails.
 *
 *   npm run bench -- controllers [--nodes 1000] [--pods 3000] [--objects 10000] [--lost 100] [--whole] [--limited]
 *   [--save]
 *
 * With --whole, the real ones work on a real kube-apiserver and etcd, and CPU time and memory are those of the whole
 * control planes. The real ones send only 20 requests per second by default, which would take an hour here, so they run
 * without that limit. --limited measures them with it, too. It needs kube-controller-manager and kube-scheduler (npm
 * run peers).
 */
import { parseArgs } from 'node:util';
import { createKubeClient } from '../../../client/kube-client.ts';
import { loadKubeconfig } from '../../../client/kubeconfig.ts';
import { LoggedProcess } from '../../../testing/logged-process.ts';
import { findPeer } from '../../../testing/peers.ts';
import { ControlPlane } from '../api/control-plane.ts';
import { ControllerWork } from './controller-work.ts';
import { cpuSeconds, residentBytes } from '../../load/process-usage.ts';
import { saveResult } from '../report/save-result.ts';

const { values: flags } = parseArgs({
  options: {
    nodes: { type: 'string', default: '1000' },
    pods: { type: 'string', default: '3000' },
    objects: { type: 'string', default: '10000' },
    lost: { type: 'string', default: '100' },
    whole: { type: 'boolean', default: false },
    limited: { type: 'boolean', default: false },
    save: { type: 'boolean', default: false },
  },
});
const [manager, scheduler] = ['kube-controller-manager', 'kube-scheduler'].map(findPeer);
const unlimited = ['--kube-api-qps=10000', '--kube-api-burst=10000'];
/** Both sides detect unreachable nodes with the same settings. */
const nodeFlags = ['--node-monitor-grace-period=20s', '--node-monitor-period=1s'];

/** For each side, the programs with their flags. */
const sides: Readonly<Record<string, readonly (readonly string[])[]>> = {
  kuorum: [
    ['kuorum', 'controller-manager', ...nodeFlags],
    ['kuorum', 'scheduler'],
  ],
  ...(manager && scheduler && realSides(manager, scheduler)),
};

function realSides(manager: string, scheduler: string): typeof sides {
  const programs = (...limits: string[]): string[][] => [
    [manager, '--secure-port=0', ...nodeFlags, ...limits],
    [scheduler, '--secure-port=0', ...limits],
  ];
  return { 'real, no limit': programs(...unlimited), ...(flags.limited && { real: programs() }) };
}

const rounded = (value: number): number => Math.round(value * 10) / 10;
const table: Record<string, Record<string, number>> = {};

/** Runs the work with one side's programs, and adds the costs of each part to the table. */
async function measure(group: ControlPlane, side: string, work: ControllerWork): Promise<void> {
  const common = [`--kubeconfig=${group.kubeconfig}`, '--leader-elect=false'];
  const running = sides[side]!.map(([program = '', ...args]) => new LoggedProcess(program, [...args, ...common]));
  const sum = (of: (pid: number) => number): number => running.reduce((total, { pid }) => total + of(pid), 0);
  const totalCpuSeconds = (): number => sum(cpuSeconds) + (flags.whole ? group.cpuSeconds() : 0);
  try {
    const namespace = `bench-${Object.keys(table).length}`;
    await work.prepare(namespace);
    for (const [part, run] of Object.entries(work.parts(namespace))) {
      const before = totalCpuSeconds();
      const seconds = await run();
      const cost = {
        seconds: rounded(seconds),
        'processor seconds': rounded(totalCpuSeconds() - before),
        MB: Math.round(sum(residentBytes) / 1e6 + (flags.whole ? group.residentMB() : 0)),
      };
      table[`${part}: ${side}`] = cost;
      console.log(`${part}: ${side}`, cost);
    }
    await work.cleanUp(namespace);
  } finally {
    await Promise.all(running.map((program) => program.stop()));
  }
}

/** Measures the named sides one after the other on an API server and store. */
async function measureOn(group: ControlPlane, names: readonly string[]): Promise<void> {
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

const apart = flags.whole ? Object.keys(sides).filter((side) => side !== 'kuorum') : [];
await ControlPlane.with('kuorum', 1, (plane) => measureOn(plane, flags.whole ? ['kuorum'] : Object.keys(sides)));
if (apart.length > 0) await ControlPlane.with('etcd', 1, (plane) => measureOn(plane, apart));
console.table(table);
if (flags.save) {
  saveResult('controllers', { parts: table });
}
