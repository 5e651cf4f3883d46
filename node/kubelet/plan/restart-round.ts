import { containerNamed } from '../../../api/pods/containers.ts';
import { mayRestartAllContainers, restartsAllContainers, restartsOnExit } from '../../../api/pods/restart-policy.ts';
import type { Container, Pod } from '../../../api/types/core-v1.ts';
import { containerState } from '../../cri/types.ts';
import { isExited, newestOf, type ObservedContainer, type ObservedPod } from './observed-pod.ts';
import type { PodRecord } from './pod-record.ts';

/**
 * The exit of one container may trigger a restart of all containers of its pod in place: https://kep.k8s.io/5532
 * Each such restart begins a new round. An annotation on each container records its round, so that a restarted kubelet
 * continues where the last one stopped.
 *
 *     round 0 (name/attempt): setup/0 has completed, d/0 runs, c/0 exits and matches a RestartAllContainers rule
 *     round 1: d/0 is killed, then setup/1, c/1 and d/1 start
 */
export const roundAnnotation = 'kuorum.dev/restart-round';

export const roundOf = ({ annotations }: Pick<ObservedContainer, 'annotations'>): number =>
  Number(annotations[roundAnnotation] ?? 0);

/**
 * True if all main containers have ended for good, or an init container has failed for good.
 * `finalCodeOf` returns a container's exit code if it will not run again.
 */
export const isWorkOver = ({ spec }: Pod, finalCodeOf: (container: Container) => number | undefined): boolean =>
  (spec?.initContainers ?? []).some((container) => (finalCodeOf(container) ?? 0) !== 0) ||
  (spec?.containers ?? []).every((container) => finalCodeOf(container) !== undefined);

/** True if the work was over before `other` exited. The sidecars' exit must not start it again then. */
const wasOverBefore = (pod: Pod, observed: ObservedPod, other: ObservedContainer): boolean =>
  isWorkOver(pod, (container) => {
    const found = newestOfRound(observed, roundOf(other), container.name);
    if (found === undefined || !isExited(found) || found.finishedAt >= other.finishedAt) return undefined;
    return restartsOnExit(container, pod.spec, found.exitCode) ? undefined : found.exitCode;
  });

interface RoundInput {
  readonly pod: Pod;
  readonly observed: ObservedPod;
  readonly record: Pick<PodRecord, 'replaced'>;
}

/** Returns the current round. Ephemeral containers do not count, nor does a run that the kubelet replaces. */
export function currentRound({ pod, observed, record }: RoundInput): number {
  if (!mayRestartAllContainers(pod.spec)) return 0;
  const rounds = observed.containers.map((found) => {
    const container = containerNamed(pod, found.metadata.name);
    if (container === undefined) return 0;
    const isReplaced = record.replaced.has(found.id) || newestOf(observed, container.name) !== found;
    const endsRound =
      !isReplaced && found.state === containerState.exited && restartsAllContainers(container, found.exitCode);
    return roundOf(found) + (endsRound && !wasOverBefore(pod, observed, found) ? 1 : 0);
  });
  return Math.max(0, ...rounds);
}

/** Returns the newest container of that name, or undefined if it belongs to another round. */
export function newestOfRound(
  observed: ObservedPod,
  round: number,
  name: string,
  sandboxId?: string,
): ObservedContainer | undefined {
  const found = newestOf(observed, name, sandboxId);
  return found && roundOf(found) === round ? found : undefined;
}
