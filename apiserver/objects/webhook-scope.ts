/**
 * Field managers own fields in the API version that they used, so a write converts the object to those versions.
 * That computation is synchronous, but a conversion webhook is not. So the computation stops at each conversion that
 * it lacks, and starts again once the webhook has answered.
 */
import type { FieldScope } from '../../api/apply/field-manager.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import { fieldScopeOf, hasWebhook } from './field-scope.ts';
import type { ObjectWrite } from './object-write.ts';

class MissingConversion extends Error {
  readonly object: KubeObject;
  readonly apiVersion: string;
  constructor(object: KubeObject, apiVersion: string) {
    super(`the object is not converted to ${apiVersion} yet`);
    this.object = object;
    this.apiVersion = apiVersion;
  }
}

/** True if a change of `live` must call the conversion webhook to update its managedFields. */
export const needsWebhook = (entry: ResourceEntry, live: KubeObject): boolean =>
  hasWebhook(entry) && (live.metadata?.managedFields ?? []).some(({ apiVersion }) => apiVersion !== live.apiVersion);

const keyOf = (object: KubeObject, apiVersion: string): string => JSON.stringify([apiVersion, object]);

/** Returns the result of `compute`, which may run several times. Rejects with a StatusError if the webhook fails. */
export async function withFieldScope<T>(
  { entry, subresource }: Pick<ObjectWrite, 'entry' | 'subresource'>,
  compute: (scope: FieldScope) => T,
): Promise<T> {
  const scope = fieldScopeOf(entry, subresource);
  const codec = entry.custom?.codec;
  if (codec === undefined || !hasWebhook(entry)) return compute(scope);
  const known = new Map<string, KubeObject>();
  const convert = (object: KubeObject, apiVersion: string): KubeObject => {
    if (object.apiVersion === apiVersion || object === scope.zero) return scope.versions.convert(object, apiVersion);
    const converted = known.get(keyOf(object, apiVersion));
    if (converted === undefined) throw new MissingConversion(object, apiVersion);
    return converted;
  };
  for (;;) {
    try {
      return compute({ ...scope, versions: { ...scope.versions, convert } });
    } catch (error) {
      if (!(error instanceof MissingConversion)) throw error;
      const { object, apiVersion } = error;
      // an apply also converts objects without their metadata, which a webhook's answer must have
      const converted = await codec.toVersion({ ...object, metadata: object.metadata ?? {} }, apiVersion);
      if (!object.metadata) delete converted.metadata;
      known.set(keyOf(object, apiVersion), converted);
    }
  }
}
