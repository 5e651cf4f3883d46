import type { LabelMatcher } from '../../api/meta/labels.ts';
import { semanticEqual, specEqual } from '../../api/meta/deep-equal.ts';
import type { ControllerRevision } from '../../api/types/apps-v1.ts';
import type { PodTemplateSpec } from '../../api/types/core-v1.ts';
import { ifFound, isAlreadyExists } from '../../client/api-errors.ts';
import { deleteEach } from '../../client/delete-by-uid.ts';
import { controllerRevisions } from '../../client/resources.ts';
import type { Informer, KubeObject, ResourceClient, ResourceRef } from '../../client/types.ts';
import { claimObjects, controllerRef } from './claim.ts';
import type { ControllerContext } from './controller-context.ts';
import { templateHash } from './deployment/template-hash.ts';

/**
 * On a ControllerRevision or a DaemonSet's pod, this label holds the hash in the revision's name. On a StatefulSet's
 * pod, it holds the revision's whole name.
 */
export const revisionLabel = 'controller-revision-hash';
/** Kubernetes puts the hash of a StatefulSet's revision in this label, so we set both. */
const statefulSetHashLabel = 'controller.kubernetes.io/hash';
const nameMax = 223;

/** The fields of StatefulSets and DaemonSets that `RevisionHistory` reads. */
export interface RevisionedOwner extends KubeObject {
  readonly spec?: { readonly template: PodTemplateSpec; readonly revisionHistoryLimit?: number };
  readonly status?: { readonly collisionCount?: number; readonly observedGeneration?: number };
}

function withSortedKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedKeys);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, item]) => [key, withSortedKeys(item)]));
}

/**
 * A revision stores the pod template as a patch, which `kubectl rollout undo` applies to the owner. Keys are sorted
 * like in Go, because clients and kube-controller-manager compare the bytes to find a template's revision.
 */
const patchOf = (template: PodTemplateSpec): Record<string, unknown> => ({
  spec: { template: withSortedKeys({ ...template, $patch: 'replace' }) },
});

export function templateOf(revision: ControllerRevision): PodTemplateSpec {
  const { template } = (revision.data as { spec: { template: PodTemplateSpec & { $patch?: string } } }).spec;
  const { $patch: _, ...rest } = template;
  return rest;
}

export const nameOf = (object: KubeObject): string => object.metadata?.name ?? '';

const revisionName = (owner: KubeObject, hash: string): string => `${nameOf(owner).slice(0, nameMax)}-${hash}`;

/** Oldest first. */
const byRevision = (a: ControllerRevision, b: ControllerRevision): number =>
  (a.revision ?? 0) - (b.revision ?? 0) || (nameOf(a) < nameOf(b) ? -1 : 1);

/** Returns the unused revisions that exceed `revisionHistoryLimit`, oldest first. A negative limit keeps all. */
function surplusRevisions(
  owner: RevisionedOwner,
  revisions: readonly ControllerRevision[],
  isLive: (revision: ControllerRevision) => boolean,
): ControllerRevision[] {
  const old = revisions.filter((revision) => !isLive(revision));
  const limit = owner.spec?.revisionHistoryLimit ?? 10;
  return limit < 0 ? [] : old.slice(0, Math.max(0, old.length - limit));
}

export interface UpdateRevision {
  readonly revision: ControllerRevision;
  readonly collisionCount: number;
}

/** Manages the ControllerRevisions of either StatefulSets or DaemonSets. */
export class RevisionHistory<O extends RevisionedOwner> {
  readonly #ref: ResourceRef<O>;
  readonly #ownerClient: ResourceClient<O>;
  readonly #client: ResourceClient<ControllerRevision>;
  readonly #informer: Informer<ControllerRevision>;

  constructor(context: ControllerContext, ref: ResourceRef<O>) {
    this.#ref = ref;
    this.#ownerClient = context.client.resource(ref);
    this.#client = context.client.resource(controllerRevisions);
    this.#informer = context.informers.informer(controllerRevisions);
  }

  async list(owner: O, matcher: LabelMatcher): Promise<ControllerRevision[]> {
    const revisions = await claimObjects({
      owner,
      ownerResource: this.#ownerClient,
      matcher,
      candidates: this.#informer.lister.list(owner.metadata?.namespace),
      resource: this.#client,
    });
    return revisions.sort(byRevision);
  }

  /**
   * Returns the revision of the owner's template. An older revision with the same template is renumbered to be the
   * newest. If there is none, a new revision is created.
   */
  async ofTemplate(owner: O, revisions: readonly ControllerRevision[]): Promise<UpdateRevision> {
    const collisionCount = owner.status?.collisionCount ?? 0;
    const data = patchOf(owner.spec?.template ?? {});
    const newest = revisions.at(-1);
    const next = (newest?.revision ?? 0) + 1;
    const equal = revisions.findLast((revision) => specEqual(revision.data, data));
    if (!equal && newest && (await this.#wasAccepted(owner, newest))) return { revision: newest, collisionCount };
    if (!equal) return this.#create(owner, data, next, collisionCount);
    const revision = equal === newest ? equal : await this.#client.update({ ...equal, revision: next });
    return { revision, collisionCount };
  }

  /**
   * True if an earlier Kuorum release accepted this revision for the owner's current template, because it treated `{}`
   * and an absent field as equal. The owner keeps the revision until its spec changes, so that an upgrade starts no
   * rollout.
   */
  async #wasAccepted(owner: O, revision: ControllerRevision): Promise<boolean> {
    const { metadata, spec, status } = owner;
    const template = spec?.template ?? {};
    if (status?.observedGeneration !== metadata?.generation) return false;
    if (!semanticEqual(revision.data, patchOf(template))) return false;
    // we may have just created a revision that matches exactly, and the cache may not show it yet
    const name = revisionName(owner, templateHash(template, status?.collisionCount));
    return (await ifFound(this.#client.get(name, metadata?.namespace))) === undefined;
  }

  async #create(
    owner: O,
    data: Record<string, unknown>,
    number: number,
    collisionCount: number,
  ): Promise<UpdateRevision> {
    const { namespace, annotations } = owner.metadata ?? {};
    const template = owner.spec?.template ?? {};
    const hash = templateHash(template, collisionCount);
    const name = revisionName(owner, hash);
    const labels: Record<string, string> = { ...template.metadata?.labels, [revisionLabel]: hash };
    if (this.#ref.kind === 'StatefulSet') labels[statefulSetHashLabel] = hash;
    const metadata = { name, namespace, labels, annotations, ownerReferences: [controllerRef(this.#ref, owner)] };
    try {
      return { revision: await this.#client.create({ metadata, data, revision: number }), collisionCount };
    } catch (error) {
      if (!isAlreadyExists(error)) throw error;
      const existing = await this.#client.get(name, namespace);
      // If the data is equal, we created this revision, and the cache does not show it yet. Otherwise another template
      // has the same hash.
      if (specEqual(existing.data, data)) return { revision: existing, collisionCount };
      return this.#create(owner, data, number, collisionCount + 1);
    }
  }

  async truncate(
    owner: O,
    revisions: readonly ControllerRevision[],
    isLive: (revision: ControllerRevision) => boolean,
  ): Promise<void> {
    await deleteEach(this.#client, surplusRevisions(owner, revisions, isLive));
  }
}
