import { UserError } from '../../base/user-error.ts';
import { discoverResources, type DiscoveredResource } from '../../client/discovery.ts';
import type { KubeClient, KubeObject, ResourceRef } from '../../client/types.ts';
import { closest } from '../../base/text/suggest.ts';
import { findResource } from '../apply-objects.ts';
import type { Target } from './types.ts';

/** The API does not serve the resource. A retry may succeed, for example once its CustomResourceDefinition exists. */
export class UnknownResourceError extends UserError {
  override name = 'UnknownResourceError';
}

export interface FoundTarget {
  readonly ref: ResourceRef;
  readonly name: string;
  /** '' for cluster-scoped objects */
  readonly namespace: string;
}

/** Matches `deployments`, `deployment`, `Deployment`, `deploy`, and each with its group: `deployment.apps`. */
function matchesName({ resource, kind, group, aliases }: DiscoveredResource, text: string): boolean {
  const called = text.toLowerCase();
  return [resource, kind.toLowerCase(), ...aliases].some((name) => called === name || called === `${name}.${group}`);
}

/**
 * Finds a resource by plural, kind or short name, as kubectl does. It caches nothing, because a test may replace a
 * CustomResourceDefinition with one of another version or scope.
 */
export async function resourceNamed(client: KubeClient, text: string): Promise<ResourceRef> {
  const { resources } = await discoverResources(client);
  const found = resources.find((resource) => matchesName(resource, text));
  if (found !== undefined) return found;
  const near = closest(text, [...new Set(resources.flatMap(({ resource, aliases }) => [resource, ...aliases]))]);
  throw new UnknownResourceError(
    `the API has no resource ${text}${near === undefined ? '' : `. Did you mean ${near}?`}`,
  );
}

export async function findTarget(
  client: KubeClient,
  target: Target,
  namespace: string | undefined,
): Promise<FoundTarget> {
  if (typeof target === 'string') {
    const [kind = '', name = '', ...more] = target.split('/');
    if (kind === '' || name === '' || more.length > 0) {
      throw new UserError(`"${target}" names no object. Write it as "deployment/web"`);
    }
    const ref = await resourceNamed(client, kind);
    return { ref, name, namespace: ref.namespaced ? (namespace ?? 'default') : '' };
  }
  const { apiVersion = '', kind = '', metadata } = target as KubeObject;
  if (apiVersion === '' || kind === '' || !metadata?.name) {
    throw new UserError('the object needs apiVersion, kind and metadata.name');
  }
  const ref = await findResource(client, apiVersion, kind);
  if (ref === undefined) throw new UnknownResourceError(`the API has no ${kind} in ${apiVersion}`);
  return {
    ref,
    name: metadata.name,
    namespace: ref.namespaced ? (namespace ?? (metadata.namespace || 'default')) : '',
  };
}
