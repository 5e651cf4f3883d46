import type { Shares } from './profile-shares.ts';

export interface WorkloadProfile extends Shares {
  /** CPU microseconds per operation: on the leader, and summed over all members */
  readonly leaderUs: number;
  readonly membersUs: number;
}

const functionsShown = 5;
const row = (cells: readonly (string | number)[]): string => `| ${cells.join(' | ')} |`;

/**
 * Returns Markdown. First comes a table of the leader's time per operation, with a row for each workload and a column
 * for each subsystem. The most expensive functions follow.
 */
export function profileTable(profiles: Readonly<Record<string, WorkloadProfile>>): string {
  const all = Object.entries(profiles);
  const rooms = [...new Set(all.flatMap(([, shares]) => shares.rooms.map(({ name }) => name)))];
  const lines = all.map(([name, { membersUs, leaderUs, rooms: shares }]) => {
    const us = (room: string): string => {
      const percent = shares.find((share) => share.name === room)?.percent ?? 0;
      return ((leaderUs * percent) / 100).toFixed(1);
    };
    return row([name, membersUs.toFixed(1), leaderUs.toFixed(1), ...rooms.map(us)]);
  });
  const functions = all.map(([name, shares]) => {
    const mostExpensive = shares.functions.slice(0, functionsShown);
    return `- **${name}**: ${mostExpensive.map((share) => `${share.name} ${share.percent} %`).join(', ')}`;
  });
  const columns = ['workload', 'all members', 'leader', ...rooms];
  return [row(columns), row(['---', ...columns.slice(1).map(() => '--:')]), ...lines, '', ...functions, ''].join('\n');
}
