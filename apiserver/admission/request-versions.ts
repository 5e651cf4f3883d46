import { setOwn } from '../../api/meta/clone.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { apiVersionOf } from '../../api/schema/schema.ts';
import type { AdmissionRequest } from '../objects/admission-plugin.ts';
import { fillDefaults } from '../objects/object-preparation.ts';
import type { ResourceEntry } from '../registry/resource-entry.ts';
import type { Subject } from './evaluation.ts';

/**
 * Converts an object to another API version. Throws a StatusError if a conversion webhook fails. Fields that `to` does
 * not know stay, because the result of a mutation is converted back.
 */
async function inVersion(object: KubeObject, from: ResourceEntry, to: ResourceEntry): Promise<KubeObject> {
  // a Scale is the same for all versions
  if (from === to || object.apiVersion !== apiVersionOf(from.info)) return object;
  if (to.custom !== undefined) return to.custom.codec.toVersion(object, apiVersionOf(to.info));
  const stored = from.conversion === undefined ? object : from.conversion.toStored(object);
  return to.conversion === undefined ? stored : to.conversion.fromStored(stored);
}

/** Overwrites `target` in place with the content of `next`, because other code has references to `target`. */
export function replaceContents(target: KubeObject, next: KubeObject): void {
  if (target === next) return;
  for (const key of Object.keys(target)) delete target[key];
  for (const key of Object.keys(next)) setOwn(target, key, next[key]);
}

type Conversions = Map<ResourceEntry, Promise<KubeObject>>;

/**
 * A request's objects in the API versions that webhooks and policies have matched, during one run of a plugin. Each is
 * converted once, because a conversion may call a webhook, and may lose the fields that only one version has.
 */
export class RequestVersions {
  readonly request: AdmissionRequest;
  readonly #objects: Conversions = new Map();
  readonly #oldObjects: Conversions = new Map();

  constructor(request: AdmissionRequest) {
    this.request = request;
  }

  /** Returns the request as a policy or webhook sees it: with its objects in the version `shown`. */
  async subject(
    shown: ResourceEntry,
    namespace: Subject['namespace'],
    authorization: Subject['authorization'],
  ): Promise<Subject> {
    const { request } = this;
    const convert = (object: KubeObject | undefined, known: Conversions) =>
      object && known.getOrInsertComputed(shown, () => inVersion(object, request.entry, shown));
    const object = await convert(request.object, this.#objects);
    const old = await convert(request.old, this.#oldObjects);
    return { request, shown, object, old, namespace, authorization };
  }

  /** Fills in the defaults of `next`, which is in the version `shown`, and makes it the request's object. */
  async replace(shown: ResourceEntry, next: KubeObject): Promise<void> {
    const { object, entry } = this.request;
    if (next.kind === shown.info.kind) fillDefaults(shown, next); // a subresource may have another kind, such as Scale
    replaceContents(object!, await inVersion(next, shown, entry));
    this.#objects.clear();
    this.#objects.set(shown, Promise.resolve(next));
  }
}
