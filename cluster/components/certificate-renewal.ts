import { systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { PeriodicTask } from '../../base/time/periodic-task.ts';
import { changeCluster } from '../members/changes/cluster-lock.ts';
import type { Layout } from '../state/layout/layout.ts';
import { noteStarted } from '../members/lost-replicas.ts';
import { loadState } from '../state/layout/state.ts';
import { certificateCheckMs, dueCertificates, ensurePki } from '../state/pki/cluster-pki.ts';
import { renewKubeconfigs } from '../state/kubeconfig/merged-contexts.ts';
import type { Part } from '../processes/lifecycle/process-life.ts';

/** The renewal runs this often even if no certificate is due, for example to update a kubeconfig that was locked. */
const pauseMsMax = 3_600_000;

const dueIn = (layout: Layout): string[] => dueCertificates(layout, layout, true);

async function renew({ dataDir }: Layout, log: Log, isForced: boolean): Promise<void> {
  if (!isForced && dueIn(loadState(dataDir)).length === 0) return;
  const change = async (now: Layout): Promise<void> => {
    noteStarted(now); // a command may have started a replica and died before it recorded the start
    const renewed = await ensurePki(now, true, dueIn(now));
    renewKubeconfigs(now); // even if `renewed` is empty: another command may have renewed the certificates
    if (renewed.length > 0) log.info({ renewed }, 'renewed certificates');
  };
  await changeCluster(dataDir, change, (line) => log.info({}, line));
}

/**
 * Renews the certificates of a running cluster. This runs in the balancer process, because each machine has exactly one
 * balancer.
 */
export function certificateRenewal(layout: Layout, log: Log): Part {
  let checks = 0;
  const task = new PeriodicTask(
    { clock: systemClock, log, periodMs: certificateCheckMs, what: 'check or renew the certificates' },
    () => renew(layout, log, ++checks % (pauseMsMax / certificateCheckMs) === 0),
  ).schedule();
  return { name: 'renewal of the certificates', stop: () => task.stop() };
}
