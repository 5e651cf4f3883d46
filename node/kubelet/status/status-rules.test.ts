import t from 'tap';
import { validatePodStatusUpdate } from '../../../api/kinds/core/pod-validation.ts';
import type { Container, Pod, PodStatus } from '../../../api/types/core-v1.ts';
import { seededRandom, type Random } from '../../../base/random.ts';
import { containerState } from '../../cri/types.ts';
import type { Action } from '../plan/actions.ts';
import { isRunning, type ObservedContainer, type ObservedPod } from '../plan/observed-pod.ts';
import { planEnd } from '../plan/plan-end.ts';
import { plan } from '../plan/plan.ts';
import { roundAnnotation } from '../plan/restart-round.ts';
import { container, found, lost, nowMs, observed, passingProbes, pod, record, sandbox } from '../testing/pods.ts';
import { podStatus } from './pod-status.ts';

const { running, exited } = containerState;
const restartsAll: Partial<Container> = {
  restartPolicy: 'Never',
  restartPolicyRules: [{ action: 'RestartAllContainers', exitCodes: { operator: 'In', values: [42] } }],
};
const ownPolicies = (['Always', 'OnFailure', 'Never'] as const).map((restartPolicy) => ({ restartPolicy }));
const pick = <T>(random: Random, ...choices: T[]): T => choices[random.below(choices.length)]!;

function randomPod(random: Random): Pod {
  const some = (prefix: string, length: number, ...kinds: Partial<Container>[]): Container[] =>
    Array.from({ length }, (_, i) => container(`${prefix}${i}`, pick(random, {}, {}, restartsAll, ...kinds)));
  return pod({
    restartPolicy: pick(random, 'Always', 'OnFailure', 'Never'),
    initContainers: some('i', random.below(4), { restartPolicy: 'Always' }),
    containers: some('c', 1 + random.below(2), ...ownPolicies),
    ephemeralContainers: some('debug', random.below(2)).map(({ name }) => container(name)),
  });
}

const exit = (state: ObservedPod, id: string | undefined, exitCode: number): ObservedPod => ({
  ...state,
  containers: state.containers.map((each) => (each.id === id ? { ...each, state: exited, exitCode } : each)),
});
const withoutSandbox = (state: ObservedPod): ObservedPod => ({
  ...state,
  sandboxes: state.sandboxes.map(({ id, metadata }) => lost(id, metadata.attempt)),
});

/** Plays the container runtime. */
function perform(state: ObservedPod, action: Action | undefined, random: Random): ObservedPod {
  if (action?.type === 'stop-container') return exit(state, action.id, pick(random, 0, 137));
  if (action?.type === 'stop-sandbox') return withoutSandbox(state);
  if (action?.type === 'create-sandbox')
    return observed([...state.containers], [sandbox(`s${action.attempt}`, action.attempt), ...state.sandboxes]);
  if (action?.type !== 'start-container') return state;
  const { name } = action.container;
  const started: ObservedContainer = {
    ...found(name, running, { metadata: { name, attempt: action.attempt }, sandboxId: action.sandboxId }),
    annotations: { [roundAnnotation]: String(action.round) },
  };
  return { ...state, containers: [started, ...state.containers] };
}

const isFinal = ({ phase }: PodStatus): boolean => phase === 'Succeeded' || phase === 'Failed';
const isInitialized = ({ conditions = [] }: PodStatus): boolean =>
  conditions.some(({ type, status }) => type === 'Initialized' && status === 'True');

function brokenRule(old: Pod, status: PodStatus, state: ObservedPod): string | undefined {
  const before = old.status!;
  const { containerStatuses = [] } = status;
  const [refusal] = validatePodStatusUpdate({ ...old, status }, old);
  if (refusal) return `the API server accepts the status: ${JSON.stringify(refusal)}`;
  if (isFinal(status) && state.containers.some(isRunning)) return 'no container runs in a final phase';
  if (isFinal(before) && status.phase !== before.phase) return 'a final phase never changes';
  if (isInitialized(before) && !isInitialized(status)) return 'Initialized never goes back';
  if (!isInitialized(status) && containerStatuses.some(({ state }) => !state?.waiting))
    return 'containers wait until the pod has initialized';
  if (isFinal(before) && isInitialized(status) && containerStatuses.some(({ state }) => !state?.terminated))
    return 'the containers of a finished, initialized pod are terminated';
  return undefined;
}

/** Takes a random pod through exits, lost sandboxes or runtimes, a deadline or a deletion. Returns a broken rule. */
function live(random: Random): string | undefined {
  const subject = randomPod(random);
  const own = record();
  const endsAtStep = random.below(40);
  let state = observed([], []);
  let status: PodStatus = {};
  for (let step = 0; step < endsAtStep + 10; step++) {
    if (step === endsAtStep) own.failure = pick(random, undefined, { reason: 'DeadlineExceeded', message: 'm' });
    const ending = step >= endsAtStep || isFinal(status);
    const input = { pod: { ...subject, status }, observed: state, record: own, probes: () => passingProbes, nowMs };
    status = podStatus({ ...input, runtimeName: 'test', hostIps: [], ending });
    const broken = brokenRule(input.pod, status, state);
    if (broken) return broken;
    const next = ending || isFinal(status) ? undefined : plan(input);
    const [action] = (next && !next.isOver ? next : planEnd(input, 0, false)).actions;
    if (next?.isOver && action === undefined) return 'a pod with nothing left to do has a final phase';
    const debugged = status.ephemeralContainerStatuses?.find(({ state }) => !state?.waiting);
    if (action?.type === 'start-container' && action.container.name === debugged?.name)
      return 'an ephemeral container runs once';
    if (action?.type === 'stop-sandbox') own.stoppedSandboxes.add(action.id);
    if (action?.type === 'stop-container' && action.replaced) own.replaced.add(action.id);
    state = perform(state, action, random);
    const victim = pick(random, undefined, ...state.containers.filter(isRunning));
    if (random.below(2) === 0) state = exit(state, victim?.id, pick(random, 0, 0, 0, 1, 42));
    if (random.below(25) === 0) state = withoutSandbox(state);
    if (!ending && random.below(25) === 0) {
      state = observed([], []);
      for (const known of [own.replaced, own.stoppedSandboxes]) known.clear();
    }
  }
  return isFinal(status) ? undefined : 'a pod that ends reaches a final phase';
}

void t.test('the statuses of random pods keep the rules that controllers rely on', async (t) => {
  const seedsByBrokenRule: Record<string, number> = {};
  for (let seed = 0; seed < 2000; seed++) {
    const broken = live(seededRandom(seed));
    if (broken) seedsByBrokenRule[broken] ??= seed;
  }
  t.strictSame(seedsByBrokenRule, {});
});
