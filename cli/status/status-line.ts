import { colors as pc } from '../colors.ts';
import { pullsText } from './image-text.ts';
import type { ClusterStatus } from '../../cluster/cluster.ts';

/** Returns the variants of each part of the status line, from longest to shortest. '' omits the part. */
function partsOf(status: ClusterStatus): readonly (readonly string[])[] {
  const healthy = status.replicas.filter((r) => r.health === 'healthy').length;
  const ready = status.nodes.filter((n) => n.ready === 'True').length;
  const leader = status.replicas.find((r) => r.role === 'leader');
  const revision = Math.max(0, ...status.replicas.map((r) => r.revision ?? 0));
  const replicas = `${healthy}/${status.replicas.length}`;
  const nodes = `${ready}/${status.nodes.length}`;
  const noLeader = status.externalStore ? 'external etcd' : 'no leader';
  return [
    [`replicas ${replicas}`, replicas],
    leader ? [`leader ${leader.name} (term ${leader.term})`, `leader ${leader.name}`, ''] : [noLeader],
    status.externalStore ? [''] : [`revision ${revision}`, ''],
    [`nodes ${nodes} ready`, `nodes ${nodes}`, ''],
    [pullsText(status.pulls), ''],
  ];
}

/** Indexes into `partsOf`, in the order in which parts are shortened: the revision, the leader, the pulls, etc. */
const shorteningOrder = [2, 1, 4, 3, 3, 1, 0];

const join = (parts: readonly string[]): string => parts.filter((part) => part !== '').join('  ');

/**
 * Returns the status line of `kuorum up` with at most `columns` characters. A terminal without a size reports 0.
 * A longer line would wrap, and each redraw would leave a stale row on the screen.
 */
export function statusLine(status: ClusterStatus, columns = 0): string {
  const parts = partsOf(status);
  const step = parts.map(() => 0);
  const texts = (): string[] => parts.map((variants, i) => variants[Math.min(step[i] ?? 0, variants.length - 1)] ?? '');
  // leave room for the health dot, and keep the last column free, because some terminals wrap when it is filled
  const widthMax = (columns || Infinity) - '●  '.length - 1;
  for (const index of shorteningOrder) {
    if (join(texts()).length <= widthMax) break;
    step[index] = (step[index] ?? 0) + 1;
  }
  const isHealthy =
    status.replicas.every((r) => r.health === 'healthy') && status.nodes.every((node) => node.ready === 'True');
  const mark = (isHealthy ? pc.green : pc.yellow)('●');
  const text = join(texts());
  return widthMax < 1 ? mark : `${mark}  ${text.length > widthMax ? text.slice(0, widthMax) : text}`;
}
