/**
 * Compares `kuorum apiserver` on a three-member `kuorum etcd` with kube-apiserver on a three-member etcd. Both run with
 * default settings, and are measured in turn. This script uses the load generator and the workloads of `kuorum bench`,
 * plus a few others.
 *
 *     npm run bench -- api [--rounds 3] [--seconds 2] [--only PART-OF-NAME ...]
 */
import { setMaxListeners } from 'node:events';
import { refuseUsage, scriptFlags } from '../../../base/testing/script-flags.ts';
import { sleep } from '../../../base/clock.ts';
import { loadKubeconfig } from '../../../client/kubeconfig.ts';
import { measure } from '../../load/measure.ts';
import { workloadName } from '../../report/bench-result.ts';
import { createNamespace, withClient } from '../../run/measure-clusters.ts';
import { versionOf } from '../../run/run-bench.ts';
import type { ApiTarget } from '../../targets/api-target.ts';
import { apiWorkloads } from '../../workloads/api-workloads.ts';
import { Results, figuresOf } from '../report/comparison.ts';
import { furtherWorkloads } from './api-workloads.ts';
import { ControlPlane, realEtcd, realProgram } from './control-plane.ts';

const members = 3;
const namespace = 'bench';
/** A pause before memory is measured, which lets buffers flush. */
const settleMs = 5000;

const { values: flags } = scriptFlags(import.meta.url, {
  options: {
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '2' },
    only: { type: 'string', multiple: true, default: [''] },
  },
});
const isWanted = (name: string): boolean => flags.only.some((part) => name.includes(part));
const phases = { durationMs: Number(flags.seconds) * 1000, rounds: Number(flags.rounds) };
// skip 'pod starts', because these control planes have no nodes
const workloads = [...apiWorkloads, ...furtherWorkloads].filter(({ name }) => isWanted(name) && name !== 'pod starts');
if (workloads.length === 0 && !isWanted('replicas'))
  refuseUsage(`no workload has "${flags.only.join('" or "')}" in its name`);
const results = new Results();
setMaxListeners(0);

async function targetOf(plane: ControlPlane): Promise<ApiTarget> {
  const config = loadKubeconfig(plane.kubeconfig);
  await withClient(config, (client) => createNamespace(client, namespace));
  const usage: ApiTarget['usage'] = () => Promise.resolve({ all: plane.cpuSeconds() });
  return { config, namespace, image: '', throttle: { untilMs: 0, count: 0 }, usage };
}

/** Starts two more API servers at once on the populated store. Measures their startup time and the total memory. */
async function measureReplicas(plane: ControlPlane): Promise<void> {
  const added = await Promise.all([plane.addServer(), plane.addServer()]);
  await sleep(settleMs);
  results.add('replicas', plane.store.kind, {
    'ms until two more API servers are ready': Math.max(...added.map(({ readyMs }) => readyMs)),
    'resident MB of three API servers and the store': plane.residentMB(),
  });
  await plane.removeServers(1);
}

async function compare(planes: readonly ControlPlane[]): Promise<void> {
  const targets = await Promise.all(planes.map(targetOf));
  for (const workload of workloads) {
    const name = workloadName({ ...workload, workload: workload.name });
    console.log(name);
    const outcomes = await measure(workload, targets, workload.isCold ? { ...phases, rounds: 1 } : phases);
    for (const [i, { rounds, error }] of outcomes.entries()) {
      const { kind } = planes[i]!.store;
      if (error !== undefined) results.fail(name, kind, error);
      for (const round of rounds) results.add(name, kind, figuresOf(round));
    }
  }
  for (let round = 1; isWanted('replicas') && round <= phases.rounds; round++)
    for (const plane of planes) await measureReplicas(plane);
}

const versions = [realProgram('kube-apiserver'), realEtcd()].map(versionOf);
await ControlPlane.with('kuorum', members, (ours) =>
  ControlPlane.with('etcd', members, (theirs) => compare([ours, theirs])),
);
results.report(versions);
