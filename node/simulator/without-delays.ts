import { isSidecar } from '../../api/pods/restart-policy.ts';
import { simulateAnnotation } from '../../api/pods/simulation.ts';
import type { Container, Pod, Probe } from '../../api/types/core-v1.ts';
import { instantSetting } from './simulated-process.ts';

const atOnce = (probe: Probe | undefined): Probe | undefined =>
  probe && { ...probe, initialDelaySeconds: 0, successThreshold: 1 };

const readyAtOnce = (container: Container): Container => ({
  ...container,
  startupProbe: atOnce(container.startupProbe),
  readinessProbe: atOnce(container.readinessProbe),
  lifecycle: undefined,
});

/**
 * Returns a copy of a simulated pod without delays: lifecycle hooks are removed, startup and readiness probes start at
 * once, and init containers and Job containers exit at once.
 * A pod with the annotation `kuorum.dev/simulate` keeps the exit times that the annotation sets.
 */
export function withoutDelays(pod: Pod): Pod {
  const { metadata, spec } = pod;
  if (spec === undefined) return pod;
  const { containers, initContainers = [], restartPolicy } = spec;
  const ending = [
    ...initContainers.filter((container) => !isSidecar(container)),
    ...(restartPolicy === 'Always' ? [] : containers),
  ];
  const quick = metadata?.annotations?.[simulateAnnotation] === undefined ? ending : [];
  const annotations = Object.fromEntries(
    quick.map(({ name }) => [`${simulateAnnotation}.${name}`, `${instantSetting}=true`]),
  );
  return {
    ...pod,
    metadata: { ...metadata, annotations: { ...annotations, ...metadata?.annotations } },
    spec: { ...spec, containers: containers.map(readyAtOnce), initContainers: spec.initContainers?.map(readyAtOnce) },
  };
}
