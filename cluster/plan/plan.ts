import { UserError } from '../../base/user-error.ts';
import { changedKeys, valuesOf } from '../state/config/config-values.ts';
import type { ClusterConfig } from '../state/config/config-schema.ts';
import { routerName, componentsOf, fleetName, layoutOf, placesOf, type Layout } from '../state/layout/layout.ts';
import { canHeal } from '../members/damage.ts';
import { checkMajorityLeft } from '../members/lost-replicas.ts';
import { quorumOf } from '../members/majority.ts';
import { staysLearner, votersElsewhere } from '../members/replica-roles.ts';
import { nodesText } from './objects/drain-nodes.ts';
import type { Halt } from '../processes/fleet.ts';
import type { RunState } from '../processes/processes.ts';
import type { Membership, Observed } from './observe.ts';
import { memberSteps, nodesToDrain, resizeOf } from './size-steps.ts';
import type { Step } from './steps/steps.ts';
import type { Wanted } from './wanted.ts';

export interface Plan {
  readonly wanted: Wanted;
  readonly steps: readonly Step[];
  /** warnings for the user: settings that need a restart, nodes that stop without a drain, and removed replicas */
  readonly notes: readonly string[];
  /** the components that were not running before the plan. If the plan fails, they are stopped again */
  readonly stopped: readonly string[];
  /** true if all existing components were already running before the plan */
  readonly ranBefore: boolean;
  /** the voting replicas; a majority of them must start */
  readonly voters: readonly string[];
  /** true for the cluster's first start. Any failure aborts that start, which is safe because there is no data yet */
  readonly isNew: boolean;
  /** true if the steps only prepare the folder, so that the rest must be planned after them */
  readonly isPartial?: true;
}

/** The keys of cluster.yaml that take effect without a restart. Processes read all other keys only at their start. */
const keysWithoutRestart = [
  'replicas',
  'nodes.count',
  'nodes.groups',
  'restartComponents',
  'tls.certificateDays',
  'tls.extraNames',
];

const stateIn = ({ processes }: Observed, component: string): RunState => processes[component] ?? 'stopped';
const runningIn = (observed: Observed): string[] =>
  Object.keys(observed.processes).filter((name) => stateIn(observed, name) !== 'stopped');
const replicasThat = ({ replicas }: Layout, { members }: Observed, ...kinds: (Membership | undefined)[]): string[] =>
  replicas.map(({ name }) => name).filter((name) => kinds.includes(members[name]));
const when = (condition: boolean, step: Step): Step[] => (condition ? [step] : []);

/** Returns the halted nodes of a fleet that keeps running. A new fleet runs all nodes. */
const haltedNodes = ({ fleet }: Layout, observed: Observed, ...halts: Halt[]): string[] =>
  stateIn(observed, fleetName) === 'stopped'
    ? []
    : fleet.map(({ name }) => name).filter((name) => halts.some((halt) => observed.halts?.[name] === halt));

/** Finishes the restarts of an interrupted upgrade. They wait for the other replicas, if those could be a majority. */
function unfinishedRestarts(layout: Layout, observed: Observed): Step[] {
  const replicas = (observed.withoutApi ?? []).filter(
    (name) => stateIn(observed, name) === 'running' && observed.members[name] === undefined,
  );
  const voters = [...replicasThat(layout, observed, undefined), ...votersElsewhere(layout)];
  const others = voters.filter((name) => !replicas.includes(name) && stateIn(observed, name) !== 'paused');
  const allowsOutage = others.length <= voters.length / 2;
  return replicas.map((component) => ({ do: 'restart', component, leads: false, allowsOutage }));
}

/** Starts the stopped components. Replicas without data wait until the others are ready. Removed ones stay down. */
function processSteps(layout: Layout, observed: Observed): Step[] {
  const isRouterDown = observed.needsRouter && stateIn(observed, routerName) !== 'running';
  const paused = haltedNodes(layout, observed, 'paused').map((component) => ({ component, was: 'paused' as const }));
  const components = [...componentsOf(layout), ...(isRouterDown ? [routerName] : [])]
    .filter((component) => observed.members[component] === undefined)
    .map((component) => ({ component, was: stateIn(observed, component) }));
  const starts = components.filter(({ was }) => was === 'stopped').map(({ component }) => component);
  const mayStartRouter = observed.mayNeedRouter && !observed.needsRouter && stateIn(observed, routerName) === 'stopped';
  const opener = mayStartRouter ? layout.nodes.find(({ name }) => starts.includes(name))?.name : undefined;
  // also start replicas that are leaving or whose join was interrupted, because the others may need their votes
  const changing = [...replicasThat(layout, observed, 'leaves'), ...(observed.halfJoined ?? [])].filter(
    (name) => stateIn(observed, name) === 'stopped',
  );
  const known = canHeal(layout)
    ? replicasThat(layout, observed, 'lost', 'heals')
    : replicasThat(layout, observed, 'heals');
  const mayFindDamage =
    canHeal(layout) && observed.hasStarted && layout.replicas.some(({ name }) => starts.includes(name));
  return [
    ...[...starts, ...changing, ...haltedNodes(layout, observed, 'killed', 'stopped')].map((component): Step => ({
      do: 'start',
      component,
      mayStartRouter: component === opener,
    })),
    ...replicasThat(layout, observed, 'lost').map((replica): Step => ({ do: 'skip-lost', replica })),
    ...when(layout.config.machines !== undefined, { do: 'meet-machines' }),
    ...unfinishedRestarts(layout, observed),
    { do: 'wait', components: [...components, ...paused] },
    ...when(known.length > 0 || mayFindDamage, { do: 'heal', known }),
  ];
}

/** Returns the layout that applies while the plan runs. It still includes the replicas that are leaving. */
export const layoutDuring = (config: ClusterConfig, places = 0): Layout => layoutOf(config, placesOf(config, places));

/**
 * Returns the running components that must stop. A fleet (many simulated nodes in one process) reads the node count
 * only at its start, so it must stop if the count changes.
 */
function surplusOf(layout: Layout, observed: Observed): string[] {
  const stays = (name: string): boolean =>
    name === fleetName
      ? layout.fleet.length === observed.stored?.nodes.count
      : name === routerName || componentsOf(layout).includes(name);
  return runningIn(observed).filter((name) => !stays(name));
}

/**
 * Returns the restarts that are needed when a cluster without nodes gets its first node. The replicas and the balancer
 * connect to the nodes' network only if nodes exist when they start, or if the cluster has several machines.
 */
function restartsForFirstNode(observed: Observed): Step[] {
  const { mayNeedRouter, stored } = observed;
  if (!mayNeedRouter || stored?.nodes.count !== 0 || stored.machines !== undefined) return [];
  return runningIn(observed)
    .filter((name) => stateIn(observed, name) === 'running' && observed.members[name] === undefined)
    .map((component) => ({ do: 'restart', component, leads: false, allowsOutage: true }));
}

function hasMajority(layout: Layout, observed: Observed): boolean {
  const voters = replicasThat(layout, observed, undefined, 'lost');
  return voters.filter((name) => stateIn(observed, name) === 'running').length >= quorumOf(layout.config, voters);
}

function notesOn(observed: Observed, config: ClusterConfig, undrained: readonly string[]): string[] {
  const { stored = config, oldSettings = [{}] } = observed;
  const changed = [
    ...new Set(oldSettings.flatMap((old) => changedKeys({ ...valuesOf(stored), ...old }, valuesOf(config)))),
  ];
  const unapplied = runningIn(observed).length === 0 ? [] : changed.filter((key) => !keysWithoutRestart.includes(key));
  const settings = `Running components keep their old settings (${unapplied.join(', ')}). To apply the new ones, run \`kuorum down\` and \`kuorum up\``;
  const drain = `${nodesText(undrained)} will stop without a drain, because too few replicas are running`;
  const upgrade =
    'Running components use another build of Kuorum than this command. To replace them, run `kuorum upgrade`';
  return [
    ...(unapplied.length > 0 ? [settings] : []),
    ...(observed.outdated.length > 0 ? [upgrade] : []),
    ...(undrained.length > 0 ? [drain] : []),
  ];
}

const removedNotes = (layout: Layout, observed: Observed, leaving: readonly string[]): string[] =>
  replicasThat(layout, observed, 'removed')
    .filter((name) => !leaving.includes(name))
    .map((name) => `${name} was removed, and stays down. To add it again, run \`kuorum member add ${name}\``);

/**
 * Refuses a resize while components of an older version run: an older balancer does not notice new replicas, and older
 * store members accept only one learner.
 */
function checkCanResize({ withoutBuildId }: Observed): void {
  const behind = withoutBuildId.filter((name) => name === 'front' || name.startsWith('replica-'));
  if (behind.length === 0) return;
  throw new UserError(
    `the number of replicas cannot change while an older version runs (${behind.join(', ')}). Run \`kuorum upgrade\` first`,
  );
}

/** Returns the steps from the observed cluster to the wanted one. Pure. Throws a UserError if that is impossible. */
export function plan(wanted: Wanted, found: Observed): Plan {
  const { config, origin, snapshot } = wanted;
  const { stored, unfinished, dueCertificates } = found;
  const layout = layoutDuring(config, found.places);
  const resize = resizeOf(layout, found);
  const surplus = surplusOf(layout, found);
  /** the expected state of the cluster after the `save` step */
  const observed: Observed = {
    ...found,
    members: { ...found.members, ...Object.fromEntries(resize.added.map((name) => [name, 'joins'])) },
    processes: { ...found.processes, ...Object.fromEntries(surplus.map((name) => [name, 'stopped'])) },
  };
  const changed = stored && changedKeys(valuesOf(stored), valuesOf(config));
  const stopped = componentsOf(layout).filter((name) => stateIn(found, name) === 'stopped');
  const isMissing = (name: string): boolean => stopped.includes(name) && found.members[name] !== 'removed';
  const drained = nodesToDrain(config, found);
  const isServing = hasMajority(layout, observed);
  const isRestored = found.isRestored || snapshot !== undefined;
  const facts = {
    wanted,
    notes: [...notesOn(found, config, isServing ? [] : drained), ...removedNotes(layout, observed, resize.leaving)],
    stopped,
    ranBefore:
      stored !== undefined &&
      !componentsOf(layoutOf(stored)).some(isMissing) &&
      haltedNodes(layout, observed, 'killed', 'stopped').length === 0,
    voters: [
      ...(staysLearner(layout) ? [] : replicasThat(layout, observed, undefined, 'lost')),
      ...votersElsewhere(layout),
    ],
    isNew: !found.hasStarted && !isRestored && config.machines === undefined,
  };
  if (unfinished !== undefined) return { ...facts, isPartial: true, steps: [{ do: 'finish', work: unfinished.kind }] };
  // write a lost cluster.json first, because healing and `kuorum recover` need it
  if (stored === undefined && replicasThat(layout, observed, 'lost').length > 0) {
    const notes = [
      'cluster.json and the data of a replica are missing. That file is written before the other steps are planned',
    ];
    return { ...facts, notes, isPartial: true, steps: [{ do: 'save', changed, origin }] };
  }
  if (!staysLearner(layout)) checkMajorityLeft(layout, replicasThat(layout, observed, 'lost'), facts.voters);
  if (resize.leaving.length > 0 || replicasThat(layout, observed, 'joins').length > 1) checkCanResize(found);
  const certificates = when(dueCertificates.length > 0, { do: 'certificates', names: dueCertificates });
  // renew before saving new tls settings: after a crash between the two steps, the next plan must still see the change
  const renewsFirst = changed?.some((key) => key.startsWith('tls.')) === true;
  const steps: Step[] = [
    ...when(isServing && drained.length > 0, { do: 'drain', nodes: drained }),
    ...when(surplus.length > 0, { do: 'stop', components: surplus }),
    ...when(resize.added.length > 0, { do: 'reserve', replicas: resize.added }),
    ...(renewsFirst ? certificates : []),
    { do: 'save', changed, origin },
    ...(snapshot === undefined ? [] : [{ do: 'load-snapshot', file: snapshot } as const]),
    ...(renewsFirst ? [] : certificates),
    { do: 'kubeconfig' },
    ...(isServing ? restartsForFirstNode(observed) : []),
    ...processSteps(layout, observed),
    ...memberSteps(layout, observed, resize),
    { do: 'objects' },
    ...when(!facts.isNew || config.nodes.groups.length > 0, { do: 'nodes', countBefore: stored?.nodes.count ?? 0 }),
    ...when(isRestored, { do: 'copy-volumes', mayBeEmpty: snapshot !== undefined }),
    ...when(!facts.isNew, { do: 'note-volumes' }),
  ];
  return { ...facts, steps };
}
