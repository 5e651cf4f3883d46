/**
 * The members that the last `kuorum recover` removed, in <data-dir>/recovered.json. Their own data does not record the
 * removal. If their disks return, they could form a majority, and acknowledge writes beside the recovered cluster.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import type { Identity } from '../../store/etcd/state-machine/identity.ts';
import { readStateFile } from '../state/config/machine-table.ts';
import type { Layout } from '../state/layout/layout.ts';

interface Fence {
  /** a restore reuses member IDs, but with a new cluster ID */
  readonly clusterId: string;
  readonly removed: readonly string[];
}

const fileOf = ({ dataDir }: Layout): string => join(dataDir, 'recovered.json');

export function saveFence(layout: Layout, fence: Fence): void {
  writeWholeSync(fileOf(layout), `${JSON.stringify(fence)}\n`);
}

/** Call this for a new cluster: it gets the same IDs as a deleted one with the same name and ports. */
export const removeFence = (layout: Layout): void => rmSync(fileOf(layout), { force: true });

/** Part of each refusal, so that other commands can recognize it in a stopped replica's last message. */
export const fenceReason = 'removed by `kuorum recover`';

/** Returns why this member must not start; undefined if it may. */
export function fenceRefusal(layout: Layout, { clusterId, memberId }: Identity): string | undefined {
  const fence = readStateFile<Fence>(fileOf(layout));
  if (fence?.clusterId !== clusterId || !fence.removed.includes(memberId)) return undefined;
  return `member ${memberId} has been permanently ${fenceReason} (see docs/guides/recovery.md)`;
}
