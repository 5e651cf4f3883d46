import { UserError } from '../../base/user-error.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import { hasOwnStore } from '../state/config/external-store.ts';
import { isVoting } from '../state/config/machine-table.ts';
import { fleetName, layoutOf, type Layout } from '../state/layout/layout.ts';
import type { Observed } from './observe.ts';
import type { Step } from './steps/steps.ts';

/** How the replicas change. Both lists contain replica names. */
export interface Resize {
  /** the replicas that join the store as new members, without data */
  readonly added: readonly string[];
  /** the replicas to remove, the highest number first */
  readonly leaving: readonly string[];
}

/** Compares the existing replicas with those that `layout.config` wants. */
export function resizeOf({ config, replicas }: Layout, { stored, places, members }: Observed): Resize {
  // with several machines, the link processes (which connect the machines) decide which replicas exist
  if (config.machines !== undefined) return { added: [], leaving: [] };
  const names = replicas.map(({ name }) => name);
  const kept = names.slice(0, config.replicas);
  const leaving = names.slice(config.replicas).reverse();
  const absent = kept.filter((name) => members[name] === 'removed');
  if (leaving.length > 0 && absent.length > 0) {
    throw new UserError(
      `${kept.join(', ')} would stay, but ${absent.join(', ')} was removed. First run \`kuorum member add ${absent[0]}\``,
    );
  }
  const isAdded = (name: string, at: number): boolean => at >= places || members[name] === 'left';
  return { added: stored === undefined || !hasOwnStore(config) ? [] : kept.filter(isAdded), leaving };
}

/**
 * Returns the steps that change the store's members.
 * Additions come before removals, so that the store never has fewer copies than wanted.
 */
export function memberSteps(layout: Layout, { members }: Observed, { leaving }: Resize): Step[] {
  const { machines, replicas } = layout.config;
  const kept = layout.replicas.slice(0, machines ? undefined : replicas).map(({ name }) => name);
  // with three or more voting machines, each machine keeps only one replica. The link process removes the others, and
  // also finishes such a removal if it was interrupted
  const isLinksWork = machines !== undefined && kept.length > 1 && machines.machines.filter(isVoting).length >= 3;
  // finish an interrupted removal before the replica rejoins, because its store member may be gone already
  const again = kept.filter((name) => !isLinksWork && (members[name] === 'leaves' || members[name] === 'left'));
  const joining = kept.filter((name) => members[name] === 'joins' || again.includes(name));
  const adding: Step[] = [
    ...again.map((replica): Step => ({ do: 'remove', replica, data: 'delete', next: 'joins' })),
    ...joining.map((replica): Step => ({ do: 'add-learner', replica })),
    { do: 'promote', replicas: joining },
  ];
  const removing: Step[] = [
    { do: 'hand-over', from: leaving, to: kept },
    ...leaving.map((replica): Step => ({ do: 'remove', replica, data: 'delete', next: 'gone' })),
    { do: 'forget', replicas: leaving },
  ];
  return [...(joining.length > 0 ? adding : []), ...(leaving.length > 0 ? removing : [])];
}

/** Returns the running nodes that `config` no longer includes. */
export function nodesToDrain(config: ClusterConfig, { stored, processes }: Observed): string[] {
  if (stored === undefined) return [];
  const { nodes, fleet } = layoutOf(stored);
  const runs = (name: string): boolean => processes[fleet.length > 0 ? fleetName : name] === 'running';
  return [...nodes, ...fleet]
    .slice(config.nodes.count)
    .map(({ name }) => name)
    .filter(runs);
}
