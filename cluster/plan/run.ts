/** Executes plans, which are lists of steps, for `kuorum up`, `kuorum scale` and other commands. */
import { systemClock } from '../../base/clock.ts';
import { longWaits } from '../../base/time/long-wait.ts';
import { messageOf } from '../../base/user-error.ts';
import type { KubeClient } from '../../client/types.ts';
import { refuseRemoved } from '../state/config/machine-table.ts';
import { type Layout, type ReplicaPlace, allReplicas, replicaPlace, routerName } from '../state/layout/layout.ts';
import { findState, loadState } from '../state/layout/state.ts';
import { ChangeLease } from '../members/change-lease.ts';
import { checkDamage, damageOf, damagedReplicas, replicasToHeal } from '../members/lost-replicas.ts';
import { quorumOf } from '../members/majority.ts';
import { checkRemovals } from '../members/sound-data.ts';
import { adminClient } from '../state/pki/admin-client.ts';
import { stateOf, noteAborted } from '../processes/processes.ts';
import { untilStartsSettle } from '../processes/real-nodes.ts';
import { stopComponents } from '../processes/stop-components.ts';
import { checkKeysOfRunning } from './check-keys.ts';
import { observeMembers } from './observe-members.ts';
import { observe } from './observe.ts';
import { type MemberRequest, planMembers } from './plan-members.ts';
import { type Plan, layoutDuring, plan } from './plan.ts';
import { StartOutcome } from './start-outcome.ts';
import { type Run, type RunOptions, skipTheRest } from './steps/step-kind.ts';
import { type Step, kindOf, stepText } from './steps/steps.ts';
import { refuseRoot } from '../state/folders/cluster-owner.ts';
import { danglingLinkFault } from '../state/folders/refuse-folder.ts';

const quiet = (): void => {};
/** The key in `outcome.faults` for a failed membership change. The other keys are names of components. */
const membersFault = 'members';

/** Calls `work` with a new `Run`. Afterwards, releases the membership lease and closes the API client. */
export async function withRun<T>(
  layout: Layout,
  options: RunOptions,
  work: (run: Run) => Promise<T>,
  { voters, isNew }: Pick<Plan, 'voters' | 'isNew'> = { voters: [], isNew: false },
): Promise<T> {
  refuseRoot(layout.dataDir);
  const { progress = quiet, say = quiet, what = '`kuorum up`', withLock, signal, leaving } = options;
  const servers = allReplicas(layout).map(({ apiUrl }) => apiUrl);
  const lease = new ChangeLease(layout, { what, say, signal, leaving, timeoutMs: options.turnTimeoutMs });
  let connected: KubeClient | undefined;
  const run: Run = {
    layout,
    isNew,
    progress,
    say,
    options,
    lease,
    outcome: new StartOutcome({
      members: voters,
      quorum: quorumOf(layout.config, voters),
      isNew,
      progress,
      repairOf: (replica) => damageOf(layout, replica)?.repair,
      hasDanglingLink: (replica) => layout.replicas.some(({ name, dir }) => name === replica && danglingLinkFault(dir)),
    }),
    starts: new Map(),
    oldData: new Map(),
    // release the lease before taking the cluster's lock, to avoid a deadlock: the lock's holder may need the lease
    withLock: (locked) => (withLock ? lease.release().then(() => withLock(locked)) : locked()),
    client: () => (connected ??= adminClient(layout, servers, 'kuorum-up')),
    heal: () => heal({ ...run, progress: quiet }),
  };
  try {
    return await work(run);
  } finally {
    await lease.release();
    await connected?.close();
  }
}

async function performStep(step: Step, run: Run): Promise<unknown> {
  const kind = kindOf(step);
  run.options.signal?.throwIfAborted();
  if (kind.changesMembers) await run.lease.hold();
  const began = systemClock.monotonicMs();
  const report = (name: string, what: string): void => run.progress(name, what, systemClock.monotonicMs() - began);
  const what = (): string => `this step: ${stepText(step).split('\n')[0]}`;
  return longWaits.during(what, Promise.resolve(kind.perform(step, run, report)), true);
}

export async function performSteps(steps: readonly Step[], run: Run): Promise<void> {
  for (const step of steps) await performStep(step, run);
}

/** Observes the store, and returns the steps for a membership change. Changes nothing. */
export async function planMemberRequest(
  layout: Layout,
  request: MemberRequest,
  { changeTable }: RunOptions = {},
): Promise<Step[]> {
  if (request.do === 'add' || request.do === 'replace') await checkKeysOfRunning(layout, layout);
  const observed = await observeMembers(layout, changeTable);
  const steps = planMembers(request, observed);
  const votes = (replica: string): boolean => observed.members.some((each) => each.name === replica && !each.isLearner);
  if ((request.do === 'remove' || request.do === 'replace') && votes(request.replica))
    await checkRemovals(layout, [request.replica]);
  return steps;
}

function leavingFor({ config }: Layout, request: MemberRequest): ReplicaPlace[] {
  const isLeaving = (key: string, { name }: ReplicaPlace): boolean =>
    request.do === 'remove-machine'
      ? request.key === key
      : (request.do === 'remove' || request.do === 'replace') && request.replica === name;
  return (config.machines?.machines ?? []).flatMap(({ key, replicas }) =>
    replicas.map((number) => replicaPlace(config, number)).filter((place) => isLeaving(key, place)),
  );
}

/**
 * Takes the lease, and then plans and performs a membership change.
 * Resolves with the folder to which each removed replica's data was moved, by replica name.
 */
export const changeMembers = (
  layout: Layout,
  request: MemberRequest,
  options: RunOptions,
): Promise<ReadonlyMap<string, string>> =>
  withRun(layout, { ...options, leaving: leavingFor(layout, request) }, async (run) => {
    await run.lease.hold();
    await performSteps(await planMemberRequest(layout, request, options), run);
    return run.oldData;
  });

/**
 * Heals damaged replicas one by one.
 * It does not hold the cluster's lock while a learner catches up, so users can start and stop replicas meanwhile.
 */
async function heal(run: Run): Promise<void> {
  const { layout, lease, options } = run;
  if (Object.keys(damagedReplicas(layout)).length > 0) checkDamage(layout);
  // plan once without the lock, only to throw early if healing is impossible
  if (options.withLock && replicasToHeal(layout).length > 0) await planMemberRequest(layout, { do: 'heal' });
  while (replicasToHeal(layout).length > 0) {
    const promotion = await run.withLock(async () => {
      await lease.hold();
      const steps = await planMemberRequest(layout, { do: 'heal' });
      const at = steps.findIndex((step) => step.do === 'promote');
      await performSteps(steps.slice(0, at), run);
      return steps[at];
    });
    if (promotion !== undefined) await performStep(promotion, run);
  }
}

/** Heals all damaged replicas. If the other replicas are not healthy enough, throws a UserError that says why. */
export const healReplicas = (layout: Layout, options: RunOptions): Promise<void> =>
  withRun(layout, { ...options, what: 'the healing of a replica' }, heal);

/**
 * Performs the steps that start a cluster.
 * If a membership step fails, the other membership steps are skipped, and the cluster keeps its current members.
 */
async function performStart({ steps, stopped }: Plan, run: Run): Promise<readonly string[]> {
  const { layout } = run;
  const { faults } = run.outcome;
  const next = `\`kuorum up\` continues the change${layout.config.machines ? '' : ', and `kuorum scale` with the previous number reverts it'}`;
  const ownReplicas = layout.replicas.map(({ name }) => name);
  const wasServing = layout.config.machines !== undefined || ownReplicas.some((name) => !stopped.includes(name));
  let stoppable = stopped;
  try {
    for (const step of steps) {
      if (kindOf(step).changesMembers !== true) {
        await run.lease.release(); // only membership steps need the lease, and they are consecutive
        if ((await performStep(step, run)) === skipTheRest) break;
      } else if (!faults.has(membersFault)) {
        run.options.signal?.throwIfAborted();
        // from here on, the majority may need the new replicas
        if (step.do === 'promote' && wasServing) stoppable = stopped.filter((name) => !ownReplicas.includes(name));
        await performStep(step, run).catch((error: unknown) => {
          faults.set(membersFault, `${stepText(step)}\n    failed: ${messageOf(error)}\n    ${next}`);
        });
      }
    }
  } catch (error) {
    await untilStartsSettle();
    // do not stop components that have exited on their own, so that the status still shows why
    const started = stoppable.filter((name) => stateOf(layout, name).pid !== undefined);
    if (started.length > 0) await stopComponents(layout, started);
    if (run.options.signal?.aborted !== true) for (const name of [...stoppable, routerName]) noteAborted(layout, name);
    refuseRemoved(findState(layout.dataDir)?.config ?? layout.config);
    checkDamage(layout, error);
    throw error;
  }
  return [...faults.values()];
}

/**
 * Performs a plan that starts a cluster. If the cluster fails to come up, stops the components that the plan has
 * started, and rejects. Otherwise resolves with one message per faulty component, which tells the user what to do.
 */
export async function runPlan(given: Layout, planned: Plan, options: RunOptions): Promise<readonly string[]> {
  const { wanted } = planned;
  const layout = { ...given, ...layoutDuring(wanted.config, findState(given.dataDir)?.replicas.length) };
  const faults = await withRun(layout, options, (run) => performStart(planned, run), planned);
  if (!planned.isPartial) return faults;
  const now = loadState(layout.dataDir);
  // reload `config.machines`, because finishing a recovery changes it
  const config = { ...wanted.config, ...(now.config.machines && { machines: now.config.machines }) };
  const again = { ...given, ...layoutDuring(config, now.replicas.length) };
  return runPlan(again, plan({ ...wanted, config }, observe(again, now)), options);
}
