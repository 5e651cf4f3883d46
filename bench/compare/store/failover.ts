/**
 * Measures how long three replicas accept no writes after their leader dies or hangs: from the signal to the first
 * acknowledgement of a write that began after it.
 *
 *     npm run bench -- failover [--tries 20] [--fault kill|stop|pause|disk] [--peer kuorum|etcd] [--cluster]
 *
 * It writes to the followers of a store. With `--cluster`, two clients write ConfigMaps through the balancer of
 * `kuorum up`. For the fault `disk`, the figure is the longest time between two acknowledgements.
 */
import { parseArgs } from 'node:util';
import { converged, faultLeader } from '../../../e2e/testing/outage.ts';
import { countingWriter, creatingWriter } from '../../../e2e/testing/writers.ts';
import { startCluster } from '../../../testing/local-cluster.ts';
import { summaryOf } from '../../report/summary.ts';
import { StoreProcesses } from '../../targets/store-processes.ts';
import { type LeaderFault, failLeader, leaderFaults } from '../../workloads/kill-leader.ts';
import { realEtcd } from '../api/control-plane.ts';
import { saveResult } from '../report/save-result.ts';

const { values: flags } = parseArgs({
  options: {
    tries: { type: 'string', default: '20' },
    fault: { type: 'string', default: 'kill' },
    peer: { type: 'string', default: 'kuorum' },
    cluster: { type: 'boolean', default: false },
  },
});
const { peer } = flags;
const fault = flags.fault as LeaderFault;
if (!(fault in leaderFaults) || (peer !== 'kuorum' && peer !== 'etcd'))
  throw new Error('--fault kill|stop|pause|disk, --peer kuorum|etcd');
const outagesMs: number[] = [];

async function tryRepeatedly(once: (number: number) => Promise<number>): Promise<void> {
  for (let number = 1; number <= Number(flags.tries); number++) {
    outagesMs.push(Math.round(await once(number)));
    console.log(`${fault} ${number}: ${outagesMs.at(-1)} ms`);
  }
}

async function onStore(): Promise<void> {
  const ours = { env: { GOFAIL_HTTP: '127.0.0.1:0' } };
  const group = await (peer === 'etcd'
    ? StoreProcesses.start('etcd', 3, { etcd: realEtcd() })
    : StoreProcesses.start('kuorum', 3, fault === 'disk' ? ours : {}));
  const once = async (number: number): Promise<number> => {
    const afterMs = 700 + (number % 10) * 11; // different phases of the heartbeat
    const durationMs = afterMs + (fault === 'disk' || fault === 'pause' || peer === 'etcd' ? 2500 : 300);
    const { failover, longestGapMs } = await failLeader(group, { fault, perSecond: 400, afterMs, durationMs });
    if (failover.outageMs === undefined || failover.lost > 0) throw new Error(JSON.stringify(failover));
    return fault === 'disk' ? longestGapMs : failover.outageMs;
  };
  try {
    await tryRepeatedly(once);
  } finally {
    await group.stop();
  }
}

async function onCluster(): Promise<void> {
  if (peer !== 'kuorum' || (fault !== 'kill' && fault !== 'pause'))
    throw new Error('--cluster takes no --peer, and only the faults kill and pause');
  const cluster = await startCluster({ nodes: 0 });
  const writers = [countingWriter(cluster.kubeconfig, 'counter', 20), creatingWriter(cluster.kubeconfig, 'made', 30)];
  try {
    await tryRepeatedly(async () => {
      const outage = await faultLeader(cluster, fault, writers);
      await cluster.run(fault === 'kill' ? 'start' : 'resume', outage.replica);
      await cluster.until('all replicas hold the same', converged);
      return Math.min(...outage.outagesMs);
    });
    await Promise.all(writers.map((writer) => writer.stop()));
    const faults = (await Promise.all(writers.map((writer) => writer.faults()))).flat();
    if (faults.length > 0) throw new Error(faults.join('\n'));
  } finally {
    await Promise.allSettled(writers.map((writer) => writer.stop()));
    await cluster.destroy();
  }
}

await (flags.cluster ? onCluster() : onStore());
const outage = summaryOf(outagesMs);
console.table({ 'ms without writes': outage });
saveResult(`failover-${flags.cluster ? 'api' : peer}-${fault}`, { outage, tries: outagesMs.join(' ') });
