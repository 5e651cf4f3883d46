import { normalizeObject } from '../../../api/codec/body.ts';
import { parseGroupVersion } from '../../../api/schema/schema.ts';
import type { Scale } from '../../../api/types/autoscaling-v1.ts';
import type { CrossVersionObjectReference } from '../../../api/types/autoscaling-v2.ts';
import { retryOnConflict } from '../../../client/conflicts.ts';
import { resourcePath } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import type { ServedKinds } from './served-kinds.ts';

/** The scale of an autoscaler's target. The target can be of any kind with a scale subresource. */
export interface TargetScale {
  readonly path: string;
  readonly scale: Scale;
}

/** Throws if a field has the wrong type, which can happen if an extension API server serves the scale. */
async function getScale(client: KubeClient, path: string): Promise<Scale> {
  return normalizeObject(await client.request('GET', path), { group: 'autoscaling', version: 'v1', kind: 'Scale' });
}

export async function readScale(
  client: KubeClient,
  kinds: ServedKinds,
  namespace: string,
  target: CrossVersionObjectReference,
): Promise<TargetScale> {
  const { group } = parseGroupVersion(target.apiVersion ?? '');
  const path = resourcePath(await kinds.resourceOf(group, target.kind), namespace, target.name, 'scale');
  return { path, scale: await getScale(client, path) };
}

/** Writes the number of replicas, and retries on a conflict. */
export async function writeScale(client: KubeClient, { path, scale }: TargetScale, replicas: number): Promise<void> {
  await retryOnConflict({ get: () => getScale(client, path) }, scale, (latest) =>
    client.request('PUT', path, { ...latest, spec: { ...latest.spec, replicas } }),
  );
}
