import type { ContainerImage } from '../../../api/types/core-v1.ts';
import { messageOf } from '../../../client/api-errors.ts';
import type { CriClient } from '../../cri/client.ts';
import { featuresOf, type RuntimeFeatures } from './runtime-features.ts';

export interface RuntimeHealth {
  /** why pods cannot run now, with Kubernetes' message; undefined if they can */
  readonly notReady: string | undefined;
  readonly images: readonly ContainerImage[];
  readonly features: RuntimeFeatures;
}

const imagesMax = 50;
/**
 * The conditions that determine readiness.
 * Other conditions that runtimes report, such as deprecation warnings, do not affect pods.
 */
const decisive = [
  { type: 'RuntimeReady', what: 'container runtime' },
  { type: 'NetworkReady', what: 'container runtime network' },
];

/** Returns the runtime's health for the node's status. Never rejects. A runtime that is down keeps `lastFeatures`. */
export async function runtimeHealth(cri: CriClient, lastFeatures = featuresOf({})): Promise<RuntimeHealth> {
  try {
    const [answer, { images }] = await Promise.all([cri.call('Status', {}), cri.call('ListImages', {})]);
    const { status } = answer;
    const problems = decisive.flatMap(({ type, what }) => {
      const condition = status.conditions.find((each) => each.type === type);
      if (condition === undefined) return [`${what} not ready: the runtime does not report ${type}`];
      const { reason, message } = condition;
      return condition.status ? [] : [`${what} not ready: ${type}=false reason:${reason} message:${message}`];
    });
    return {
      features: featuresOf(answer),
      notReady: problems.length === 0 ? undefined : problems.join('; '),
      images: images
        .map(({ repoDigests, repoTags, size }) => ({ names: [...repoDigests, ...repoTags], sizeBytes: size }))
        .sort((a, b) => b.sizeBytes - a.sizeBytes || ((a.names[0] ?? '') < (b.names[0] ?? '') ? -1 : 1))
        .slice(0, imagesMax),
    };
  } catch (error) {
    return { notReady: `container runtime is down: ${messageOf(error)}`, images: [], features: lastFeatures };
  }
}
