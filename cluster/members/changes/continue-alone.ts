import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { bumpRevision, forceNewCluster } from '../../../store/etcd/member/member.ts';
import { saveTable, withOnlyOwnReplicas } from '../../state/config/machine-table.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { defaultRevisionBump, restoredRevisionOf, updateState } from '../../state/layout/state.ts';
import { setReplicaRole } from '../replica-roles.ts';
import { setAside } from '../set-aside.ts';
import type { ReportProgress } from '../set-aside.ts';

/** Makes `replica` the store's only member. The other replicas will rejoin and copy its data. */
export async function continueAlone(layout: Layout, replica: string, term: number, say: ReportProgress): Promise<void> {
  for (const { name, dir } of layout.replicas) {
    if (name === replica) continue;
    setReplicaRole(layout, name, 'joins');
    const aside = setAside(dir, 'before-recover');
    if (aside !== undefined) say(`moved ${dir} to ${aside}`);
  }
  const survivorDir = layout.replicas.find(({ name }) => name === replica)!.dir;
  const { lastRevision } = await forceNewCluster(survivorDir, silentLog, term);
  const restoredRevision = Math.max(lastRevision, restoredRevisionOf(layout.dataDir)) + defaultRevisionBump;
  updateState(layout.dataDir, { restoredRevision });
  await bumpRevision(survivorDir, restoredRevision, silentLog);
  setReplicaRole(layout, replica, undefined);
  const { machines } = layout.config;
  if (machines !== undefined) saveTable(layout.dataDir, withOnlyOwnReplicas(machines, systemClock.nowMs()));
}
