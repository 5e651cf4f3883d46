import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { UserError } from '../../../base/user-error.ts';
import { bumpRevision, forceNewCluster, holdsMember } from '../../../store/etcd/member/member.ts';
import { saveTable, withOnlyOwnReplicas } from '../../state/config/machine-table.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { defaultRevisionBump, restoredRevisionOf, updateState } from '../../state/layout/state.ts';
import { saveFence } from '../recovery-fence.ts';
import { setReplicaRole } from '../replica-roles.ts';
import { setAside, type ReportProgress } from '../set-aside.ts';

/** Makes `replica` the store's only member. The other replicas will rejoin and copy its data. */
export async function continueAlone(layout: Layout, replica: string, term: number, say: ReportProgress): Promise<void> {
  const survivorDir = layout.replicas.find(({ name }) => name === replica)!.dir;
  if (!holdsMember(survivorDir)) {
    throw new UserError(
      `the recovery continues with ${replica}, but its data is gone. Put ${survivorDir} or its copy ${replica}.before-recover-* back, or run \`kuorum restore FILE\``,
    );
  }
  for (const { name, dir } of layout.replicas) {
    if (name === replica) continue;
    setReplicaRole(layout, name, 'joins');
    const aside = setAside(dir, 'before-recover');
    if (aside !== undefined) say(`moved ${dir} to ${aside}`);
  }
  const { memberId, clusterId, members, removed, lastRevision } = await forceNewCluster(survivorDir, silentLog, term);
  saveFence(layout, { clusterId, removed: [...removed, ...members.keys()].filter((id) => id !== memberId) });
  const restoredRevision = Math.max(lastRevision, restoredRevisionOf(layout.dataDir)) + defaultRevisionBump;
  updateState(layout.dataDir, { restoredRevision });
  await bumpRevision(survivorDir, restoredRevision, silentLog);
  setReplicaRole(layout, replica, undefined);
  const { machines } = layout.config;
  if (machines !== undefined) saveTable(layout.dataDir, withOnlyOwnReplicas(machines, systemClock.nowMs()));
}
