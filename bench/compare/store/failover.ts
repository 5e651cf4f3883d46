/**
 * Measures the write outage of three replicas after their leader dies or hangs: from the fault to the first
 * acknowledgement of a write that began after the fault.
 *
 *     npm run bench -- failover [--tries 20] [--fault kill|stop|pause|disk] [--cluster]
 *
 * It measures our store and then etcd, with writes sent to the followers. With `--cluster`, two clients write
 * ConfigMaps through the balancer of `kuorum up`. The fault `disk` works only on our store, where it stalls the
 * leader's disk. After `disk` and `stop` the leader still acknowledges some writes, so the result is the longest gap
 * between two acknowledgements.
 */
import { scriptFlags } from '../../../base/testing/script-flags.ts';
import { converged, faultLeader } from '../../../e2e/testing/outage.ts';
import { countingWriter, creatingWriter } from '../../../e2e/testing/writers.ts';
import { startCluster } from '../../../testing/local-cluster.ts';
import { versionOf } from '../../run/run-bench.ts';
import { type StoreKind, StoreProcesses } from '../../targets/store-processes.ts';
import { type LeaderFault, failLeader, leaderFaults } from '../../workloads/kill-leader.ts';
import { realEtcd } from '../api/control-plane.ts';
import { Results } from '../report/comparison.ts';

const { values: flags } = scriptFlags(import.meta.url, {
  options: {
    tries: { type: 'string', default: '20' },
    fault: { type: 'string', default: 'kill' },
    cluster: { type: 'boolean', default: false },
  },
});
const fault = flags.fault as LeaderFault;
if (!(fault in leaderFaults)) throw new Error('--fault kill|stop|pause|disk');
const hasEtcd = !flags.cluster && fault !== 'disk';
const results = new Results();

async function tryRepeatedly(kind: StoreKind, once: (number: number) => Promise<number>): Promise<void> {
  for (let number = 1; number <= Number(flags.tries); number++) {
    const outageMs = Math.round(await once(number));
    results.add(fault, kind, { 'ms without writes': outageMs });
    console.log(`${kind}, ${fault} ${number}: ${outageMs} ms`);
  }
}

async function onStore(kind: StoreKind): Promise<void> {
  const ours = { env: { GOFAIL_HTTP: '127.0.0.1:0' } };
  const group = await (kind === 'etcd'
    ? StoreProcesses.start('etcd', 3, { etcd: realEtcd() })
    : StoreProcesses.start('kuorum', 3, fault === 'disk' ? ours : {}));
  const once = async (number: number): Promise<number> => {
    const afterMs = 700 + (number % 10) * 11; // vary when the fault strikes between two heartbeats
    const durationMs = afterMs + (fault === 'kill' && kind === 'kuorum' ? 300 : 3000);
    const { failover, longestGapMs } = await failLeader(group, { fault, perSecond: 400, afterMs, durationMs });
    if (failover.outageMs === undefined || failover.lost > 0) throw new Error(JSON.stringify(failover));
    return fault === 'disk' || fault === 'stop' ? longestGapMs : failover.outageMs;
  };
  try {
    await tryRepeatedly(kind, once);
  } finally {
    await group.stop();
  }
}

async function onCluster(): Promise<void> {
  if (fault !== 'kill' && fault !== 'pause') throw new Error('--cluster takes only the faults kill and pause');
  const cluster = await startCluster({ nodes: 0 });
  const writers = [countingWriter(cluster.kubeconfig, 'counter', 20), creatingWriter(cluster.kubeconfig, 'made', 30)];
  try {
    await tryRepeatedly('kuorum', async () => {
      const outage = await faultLeader(cluster, fault, writers);
      await cluster.run(fault === 'kill' ? 'start' : 'resume', outage.replica);
      await cluster.until('all replicas have converged', converged);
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

await (flags.cluster ? onCluster() : onStore('kuorum'));
if (hasEtcd) await onStore('etcd');
results.report(hasEtcd ? [versionOf(realEtcd())] : []);
