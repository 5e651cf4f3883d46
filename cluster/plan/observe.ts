import { hasContent } from '../../base/files/data-folder.ts';
import { unfinishedWork, type Work } from '../members/changes/unfinished-work.ts';
import type { KeyValues } from '../state/config/config-values.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import { hasOwnStore } from '../state/config/external-store.ts';
import type { Layout } from '../state/layout/layout.ts';
import { hasNodeNetwork } from '../state/layout/node-network.ts';
import { ownBuild } from '../../base/own-program.ts';
import { isRestored } from '../state/layout/state.ts';
import { isRejoining } from '../members/damage.ts';
import { everStarted, hasLog, lostReplicas } from '../members/lost-replicas.ts';
import { replicaRoles, type ReplicaRole } from '../members/replica-roles.ts';
import { dueCertificates } from '../state/pki/cluster-pki.ts';
import { type Halt, haltsOf } from '../processes/fleet.ts';
import { hasRouter } from '../processes/own-components.ts';
import {
  buildOf,
  everyComponent,
  hasNoClients,
  notedDamageOf,
  oldSettingsOf,
  runningComponents,
  stateOf,
} from '../processes/processes.ts';
import type { RunState } from '../processes/processes.ts';

/**
 * `lost`: a voter whose Raft log is gone. `heals`: a replica whose damaged store member was removed, and whose new
 * member does not vote yet. `left`: a replica whose removal is complete.
 */
export type Membership = ReplicaRole | 'lost' | 'heals' | 'left';

/** The state of a cluster's components on this machine. */
export interface Observed {
  /** the configuration of the last start; undefined if there is no cluster */
  readonly stored: ClusterConfig | undefined;
  /** the number of replicas, including those that are leaving; 0 if there is no cluster */
  readonly places: number;
  readonly unfinished: Work | undefined;
  /** the state of each component, including former nodes. Components without an entry are stopped */
  readonly processes: Readonly<Record<string, RunState>>;
  /** the nodes of a fleet that a command has halted */
  readonly halts?: Readonly<Record<string, Halt>>;
  /** components whose Kuorum version is so old that it records no build ID. They cannot handle a new replica count */
  readonly withoutBuildId: readonly string[];
  /** the running components that were started from a different installation of Kuorum */
  readonly outdated: readonly string[];
  /** the running replicas whose API server a command has stopped, in order to restart or remove them */
  readonly withoutApi?: readonly string[];
  /** for each running component, the old values that it still uses for settings that have changed since its start */
  readonly oldSettings?: readonly KeyValues[];
  /** the membership of each replica. Replicas without an entry are ordinary voters */
  readonly members: Readonly<Record<string, Membership>>;
  /** the replicas whose join was interrupted after they created their Raft log. They may be voters already */
  readonly halfJoined?: readonly string[];
  /** true if any replica has ever had a Raft log. With an external store, true if the cluster exists */
  readonly hasStarted: boolean;
  /** true if the store's data was restored from a backup */
  readonly isRestored: boolean;
  /** true if a node has run real containers, because such pods need the router */
  readonly needsRouter: boolean;
  /** true if the nodes might run real containers. Whether a node can do so is known only once it starts */
  readonly mayNeedRouter: boolean;
  /** the certificates that are missing or need renewal */
  readonly dueCertificates: readonly string[];
}

/** Reads the state of the cluster that `layout` describes, and writes nothing. */
export function observe(layout: Layout, existing: Layout | undefined): Observed {
  const stored = existing?.config;
  const started = everStarted(existing ?? layout);
  const roles = replicaRoles(layout);
  const members: Record<string, Membership> = { ...roles };
  for (const name of Object.keys(members)) if (isRejoining(layout, name)) members[name] = 'heals';
  for (const { name, dir } of layout.replicas)
    if (members[name] === 'leaves' && !hasContent(dir)) members[name] = 'left';
  for (const { name } of lostReplicas(existing ?? layout, started)) members[name] = 'lost';
  const running = runningComponents(layout);
  return {
    stored,
    places: existing?.replicas.length ?? 0,
    unfinished: stored && unfinishedWork(layout),
    processes: Object.fromEntries(everyComponent(layout).map((name) => [name, stateOf(layout, name).state])),
    halts: haltsOf(layout),
    outdated: running.filter((name) => buildOf(layout, name) !== ownBuild()),
    withoutBuildId: running.filter((name) => buildOf(layout, name) === undefined),
    withoutApi: running.filter((name) => hasNoClients(layout, name)),
    oldSettings: running.map((name) => oldSettingsOf(layout, name)),
    members: hasOwnStore(layout.config) ? members : {},
    halfJoined: layout.replicas
      .filter((each) => roles[each.name] === 'joins' && hasLog(each) && !notedDamageOf(layout, each.name))
      .map(({ name }) => name),
    hasStarted: hasOwnStore(layout.config) ? started.length > 0 : existing !== undefined,
    isRestored: isRestored(layout.dataDir),
    needsRouter: hasRouter(layout),
    mayNeedRouter: hasNodeNetwork(layout),
    dueCertificates: dueCertificates(layout, existing, running.length > 0),
  };
}
