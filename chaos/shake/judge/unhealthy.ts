import { allContainerStatuses } from '../../../api/pods/containers.ts';
import { isReady } from '../../../api/meta/conditions.ts';
import { simulateAnnotation } from '../../../api/pods/simulation.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { KubeObject } from '../../../client/types.ts';
import { builtInKindOf } from './fields.ts';
import { idOf, namedOf } from './state.ts';

function podProblem({ metadata, spec, status = {} }: Pod): string | undefined {
  const isScripted = Object.keys(metadata?.annotations ?? {}).some((key) => key.startsWith(simulateAnnotation));
  const failed = status.conditions?.filter((condition) => condition.status !== 'True') ?? [];
  if (isScripted || isReady({ status }) || status.phase === 'Succeeded' || spec?.schedulingGates) return undefined;
  const containers = allContainerStatuses({ status });
  const reasons = [...containers.map(({ state }) => state?.waiting), ...failed];
  return `is not ready: ${reasons.find((one) => one?.message)?.message ?? status.phase}`;
}

function problemOf(object: KubeObject): string | undefined {
  const kind = builtInKindOf(object);
  const { metadata, spec, status } = object as KubeObject &
    Record<'spec' | 'status', Record<string, unknown> | undefined>;
  // PersistentVolumes are exempt: the operator under test does not manage them, and their deletion may be slow
  if (metadata?.deletionTimestamp !== undefined && kind !== 'PersistentVolume') {
    return `is stuck in deletion; its finalizers are ${metadata.finalizers?.join(', ') ?? 'none'}`;
  }
  if (kind === 'Pod') return podProblem(object);
  const wanted = Number(spec?.['replicas']);
  const has = Number(status?.['replicas'] ?? 0);
  const lacksPods = object.apiVersion === 'apps/v1' && spec?.['paused'] !== true && has < wanted;
  return lacksPods ? `has ${has} of ${wanted} pods` : undefined;
}

/**
 * Lists the unhealthy objects of the fault-free run. Runs with faults are compared to that run, so it must be healthy.
 */
export const unhealthy = (objects: readonly KubeObject[]): string[] =>
  objects.flatMap((object) => {
    const problem = problemOf(object);
    return problem === undefined ? [] : [`${idOf(namedOf(object))} ${problem}`];
  });
