import {
  claimFinalizer,
  claimOfEntry,
  claimsOfPod,
  isOwnedBy,
  isReservedFor,
} from '../../../api/pods/pod-resource-claims.ts';
import type { Pod, PodResourceClaim } from '../../../api/types/core-v1.ts';
import type {
  ResourceClaim,
  ResourceClaimConsumerReference,
  ResourceClaimTemplate,
} from '../../../api/types/resource-v1.ts';
import { ifFound, messageOf } from '../../../client/api-errors.ts';
import { deleteByUid } from '../../../client/delete-by-uid.ts';
import type { EventRecorder } from '../../../client/events.ts';
import { pods, resourceClaims, resourceClaimTemplates } from '../../../client/resources.ts';
import { controllerOf, type Informer, keyOf, type KubeObject, type ResourceClient } from '../../../client/types.ts';
import { splitKey, type Controller, type ControllerContext } from '../controller-context.ts';
import { keyReconciler } from '../key-reconciler.ts';
import { watch } from '../watch.ts';
import { claimFromTemplate, entryAnnotation, isLeftOver, isPod, isPodOver, planClaim } from './plan.ts';

const claimIndex = 'resourceClaim';
const templateIndex = 'resourceClaimTemplate';

/**
 * Creates the claims of pods from templates, reserves claims for pods that were bound without our scheduler, and frees
 * the devices when no pod uses them any more. Keys are `pod:namespace/name` and `claim:namespace/name`.
 */
export function resourceClaimController(context: ControllerContext): Controller {
  const allocator = new PodClaims(context);
  const { pods, claims, templates } = allocator;
  const usersOf = (index: string, object: KubeObject): string[] =>
    pods.lister.byIndex(index, keyOf(object)).flatMap(workFor);
  return keyReconciler(context, {
    name: 'resource_claim',
    watches: [
      watch(pods, { on: ['added', 'updated'], wakes: workFor }),
      watch(pods, { on: ['deleted'], wakes: (pod) => allocator.podDeleted(pod) }),
      watch(claims, {
        on: ['added', 'updated'],
        wakes: (claim) => [`claim:${keyOf(claim)}`, ...usersOf(claimIndex, claim)],
      }),
      watch(claims, { on: ['deleted'], wakes: (claim) => usersOf(claimIndex, claim) }),
      watch(templates, { on: ['added', 'updated'], wakes: (template) => usersOf(templateIndex, template) }),
    ],
    reconcile(key) {
      const [kind, object = ''] = key.split(':');
      const { namespace, name } = splitKey(object);
      return kind === 'pod' ? allocator.syncPod(namespace, name) : allocator.syncClaim(namespace, name);
    },
  });
}

const claimKeysOf = (pod: Pod): string[] =>
  claimsOfPod(pod).map(({ name }) => `claim:${pod.metadata?.namespace}/${name}`);

/** Returns the keys to reconcile: the claims' keys for a finished pod, or the pod's key if it may need claims. */
function workFor(pod: Pod): string[] {
  if (isPodOver(pod)) return claimKeysOf(pod);
  return pod.spec?.resourceClaims?.length && !pod.metadata?.deletionTimestamp ? [`pod:${keyOf(pod)}`] : [];
}

class PodClaims {
  readonly pods: Informer<Pod>;
  readonly claims: Informer<ResourceClaim>;
  readonly templates: Informer<ResourceClaimTemplate>;
  readonly #podClient: ResourceClient<Pod>;
  readonly #claimClient: ResourceClient<ResourceClaim>;
  readonly #recorder: EventRecorder;
  /** the names of claims that we created, which the cache may not show yet, by `podUid/entryName` */
  readonly #created = new Map<string, string>();

  constructor({ client, informers, recorder }: ControllerContext) {
    this.pods = informers.informer(pods);
    this.claims = informers.informer(resourceClaims, { mayBeUnknown: true });
    this.templates = informers.informer(resourceClaimTemplates, { mayBeUnknown: true });
    this.#podClient = client.resource(pods);
    this.#claimClient = client.resource(resourceClaims);
    this.#recorder = recorder('resource_claim');
    this.pods.addIndex(claimIndex, (pod) => claimsOfPod(pod).map(({ name }) => `${pod.metadata?.namespace}/${name}`));
    this.pods.addIndex(templateIndex, (pod) =>
      (pod.spec?.resourceClaims ?? []).flatMap(({ resourceClaimTemplateName: name }) =>
        name === undefined ? [] : [`${pod.metadata?.namespace}/${name}`],
      ),
    );
  }

  /** Records the pod's deletion, and returns the keys of the claims that it used. */
  podDeleted(pod: Pod): string[] {
    const uid = pod.metadata?.uid ?? '';
    for (const { name } of pod.spec?.resourceClaims ?? []) this.#created.delete(`${uid}/${name}`);
    return claimKeysOf(pod);
  }

  async syncPod(namespace: string, name: string): Promise<void> {
    const pod = this.pods.lister.get(name, namespace);
    if (pod === undefined || pod.metadata?.deletionTimestamp) return;
    const created = new Map<string, string>();
    for (const entry of pod.spec?.resourceClaims ?? []) {
      try {
        const claim = await this.#ensureClaim(pod, entry);
        if (claim !== undefined) created.set(entry.name, claim);
      } catch (error) {
        const message = `PodResourceClaim ${entry.name}: ${messageOf(error)}`;
        this.#recorder.event(pods, pod, 'Warning', 'FailedResourceClaimCreation', message);
        throw error;
      }
    }
    if (created.size > 0) await this.#writeNames(pod, created);
    // Usually the scheduler reserves the claims. Reserve them here for pods that were bound without the scheduler.
    if (pod.spec?.nodeName) await this.#reserveClaims(pod);
  }

  /**
   * Finds or creates the claim for an entry of the pod's `spec.resourceClaims`. Returns the claim's name if it must be
   * written to the pod's status, and otherwise undefined.
   */
  async #ensureClaim(pod: Pod, entry: PodResourceClaim): Promise<string | undefined> {
    const known = claimOfEntry(pod, entry);
    const key = `${pod.metadata?.uid}/${entry.name}`;
    if (known === 'needless') return undefined;
    if (known !== 'missing') {
      const claim = await this.#claimNamed(known.name, pod.metadata?.namespace);
      if (claim && (!known.isOwn || isOwnedBy(claim, pod))) return undefined;
      this.#created.delete(key);
    }
    const { resourceClaimTemplateName: templateName } = entry;
    if (templateName === undefined) return undefined;
    const existing = this.claims.lister
      .ownedBy(pod.metadata?.uid ?? '')
      .find(({ metadata }) => metadata?.annotations?.[entryAnnotation] === entry.name);
    const name = existing?.metadata?.name ?? this.#created.get(key);
    if (name !== undefined) return name;
    const template = this.templates.lister.get(templateName, pod.metadata?.namespace);
    if (template === undefined) throw new Error(`resource claim template "${templateName}" not found`);
    const { metadata } = await this.#claimClient.create(claimFromTemplate(pod, entry, template));
    this.#created.set(key, metadata?.name ?? '');
    return metadata?.name;
  }

  async #claimNamed(name: string, namespace: string | undefined): Promise<ResourceClaim | undefined> {
    return this.claims.lister.get(name, namespace) ?? (await ifFound(this.#claimClient.get(name, namespace)));
  }

  async #writeNames(pod: Pod, created: ReadonlyMap<string, string>): Promise<void> {
    const { name = '', namespace, uid } = pod.metadata ?? {};
    const before = (pod.status?.resourceClaimStatuses ?? []).filter((status) => !created.has(status.name));
    const added = [...created].map(([entry, resourceClaimName]) => ({ name: entry, resourceClaimName }));
    const change = { metadata: { uid }, status: { resourceClaimStatuses: [...before, ...added] } };
    await this.#podClient.patch(name, 'strategic', change, namespace, 'status');
  }

  async #reserveClaims(pod: Pod): Promise<void> {
    const { name = '', uid = '', namespace } = pod.metadata ?? {};
    for (const { name: claimName, isOwn } of claimsOfPod(pod)) {
      const claim = this.claims.lister.get(claimName, namespace);
      if (!claim?.status?.allocation || isReservedFor(claim, pod) || (isOwn && !isOwnedBy(claim, pod))) continue;
      const reservedFor = [...(claim.status.reservedFor ?? []), { resource: 'pods', name, uid }];
      await this.#claimClient.updateStatus({ ...claim, status: { ...claim.status, reservedFor } });
    }
  }

  async syncClaim(namespace: string, name: string): Promise<void> {
    const claim = this.claims.lister.get(name, namespace);
    if (claim === undefined) return;
    const remaining: ResourceClaimConsumerReference[] = [];
    for (const consumer of claim.status?.reservedFor ?? [])
      if (!isPod(consumer) || (await this.#isRunning(consumer, namespace))) remaining.push(consumer);
    const plan = planClaim(claim, remaining);
    if (plan !== undefined) {
      const written = plan.status ? await this.#claimClient.updateStatus({ ...claim, status: plan.status }) : claim;
      if (plan.release) await this.#releaseClaim(written);
    }
    const owner = controllerOf(claim)?.name ?? '';
    if (remaining.length === 0 && isLeftOver(claim, this.pods.lister.get(owner, namespace)))
      await deleteByUid(this.#claimClient, claim);
  }

  async #releaseClaim({ metadata }: ResourceClaim): Promise<void> {
    const { name = '', namespace, uid, resourceVersion } = metadata ?? {};
    const finalizers = (metadata?.finalizers ?? []).filter((each) => each !== claimFinalizer);
    await ifFound(
      this.#claimClient.patch(name, 'merge', { metadata: { uid, resourceVersion, finalizers } }, namespace),
    );
  }

  /** Asks the server about unknown pods, because the scheduler may reserve a claim before our cache shows the pod. */
  async #isRunning({ name, uid }: ResourceClaimConsumerReference, namespace: string): Promise<boolean> {
    const cached = this.pods.lister.get(name, namespace);
    const pod = cached?.metadata?.uid === uid ? cached : await ifFound(this.#podClient.get(name, namespace));
    return pod !== undefined && pod.metadata?.uid === uid && !isPodOver(pod);
  }
}
