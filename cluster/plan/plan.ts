import { changedKeys, valuesOf } from '../config/config-keys.ts';
import { routerName, componentsOf, layoutOf } from '../layout/layout.ts';
import type { Layout } from '../layout/layout.ts';
import { canHeal } from '../membership/damage.ts';
import { checkMajorityLeft } from '../membership/lost-replicas.ts';
import type { RunState } from '../processes/processes.ts';
import type { Membership, Observed } from './observe.ts';
import type { Step } from './steps.ts';
import type { Wanted } from './wanted.ts';

export interface Plan {
  readonly wanted: Wanted;
  readonly steps: readonly Step[];
  /** tells the user about wishes that the steps do not fulfil */
  readonly notes: readonly string[];
  /** the components that do not run yet. A failed run stops them again */
  readonly stopped: readonly string[];
  /** the replicas of which a majority must start */
  readonly voters: readonly string[];
  /** true for the first start, at which every failure counts, because there is no data to lose yet */
  readonly isNew: boolean;
}

/** Running processes read all other keys of cluster.yaml only at their start. */
const keysWithoutRestart = ['nodes.count', 'nodes.groups'];

const stateIn = ({ processes }: Observed, component: string): RunState => processes[component] ?? 'stopped';
const runningIn = (observed: Observed): string[] =>
  Object.keys(observed.processes).filter((name) => stateIn(observed, name) !== 'stopped');
const replicasThat = ({ replicas }: Layout, { members }: Observed, ...kinds: (Membership | undefined)[]): string[] =>
  replicas.map(({ name }) => name).filter((name) => kinds.includes(members[name]));
const when = (condition: boolean, step: Step): Step[] => (condition ? [step] : []);

/** Starts the stopped components. Replicas without data follow when the others are ready. Removed ones stay down. */
function processSteps(layout: Layout, observed: Observed): Step[] {
  const hasStoppedRouter = observed.needsRouter && stateIn(observed, routerName) === 'stopped';
  const components = [...componentsOf(layout), ...(hasStoppedRouter ? [routerName] : [])]
    .filter((component) => observed.members[component] === undefined)
    .map((component) => ({ component, was: stateIn(observed, component) }));
  const starts = components.filter(({ was }) => was === 'stopped').map(({ component }) => component);
  const known = canHeal(layout)
    ? replicasThat(layout, observed, 'lost', 'heals')
    : replicasThat(layout, observed, 'heals');
  const mayFindDamage =
    canHeal(layout) && observed.hasStarted && layout.replicas.some(({ name }) => starts.includes(name));
  return [
    ...starts.map((component): Step => ({ do: 'start', component })),
    ...replicasThat(layout, observed, 'lost').map((replica): Step => ({ do: 'skip-lost', replica })),
    { do: 'wait', components },
    ...when(known.length > 0 || mayFindDamage, { do: 'heal', known }),
    ...replicasThat(layout, observed, 'joins').map((replica): Step => ({ do: 'join', replica })),
  ];
}

/** Returns the steps from the observed cluster to the wanted one. Pure. Throws a UserError if no steps can get there. */
export function plan(wanted: Wanted, observed: Observed): Plan {
  const { config, origin, snapshot } = wanted;
  const { stored, unfinished, dueCertificates } = observed;
  const layout = layoutOf(config);
  const components = componentsOf(layout);
  const changed = stored && changedKeys(valuesOf(stored), valuesOf(config));
  const running = runningIn(observed);
  const unapplied = running.length === 0 ? [] : (changed ?? []).filter((key) => !keysWithoutRestart.includes(key));
  const note = `Running components keep their old settings (${unapplied.join(', ')}). To apply the new ones, run \`kuorum down\` and \`kuorum up\``;
  const facts = {
    wanted,
    notes: unapplied.length > 0 ? [note] : [],
    stopped: components.filter((name) => !running.includes(name)),
    voters: replicasThat(layout, observed, undefined, 'lost'),
    isNew: !observed.hasStarted,
  };
  if (unfinished !== undefined) return { ...facts, steps: [{ do: 'finish', work: unfinished.kind }] };
  checkMajorityLeft(layout, replicasThat(layout, observed, 'lost'), facts.voters);
  const surplus = running.filter((name) => name !== routerName && !components.includes(name));
  const isRestored = observed.isRestored || snapshot !== undefined;
  const steps: Step[] = [
    ...when(surplus.length > 0, { do: 'stop', components: surplus }),
    { do: 'save', changed, origin },
    ...(snapshot === undefined ? [] : [{ do: 'load-snapshot', file: snapshot } as const]),
    ...when(dueCertificates.length > 0, { do: 'certificates', names: dueCertificates }),
    { do: 'kubeconfig' },
    ...processSteps(layout, observed),
    { do: 'objects' },
    ...when(!facts.isNew || isRestored || config.nodes.groups.length > 0, { do: 'nodes' }),
    ...when(isRestored, { do: 'copy-volumes' }),
  ];
  return { ...facts, steps };
}
