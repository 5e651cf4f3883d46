import type { Pod } from '../../../api/types/core-v1.ts';
import type { PriorityClass } from '../../../api/types/scheduling-v1.ts';
import type { PodGroup, PodGroupSpec } from '../../../api/types/scheduling-v1beta1.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import { isFor, isNewPod, refusal } from '../admission.ts';
import { type AdmissionPlugin, type AdmissionRequest } from '../../objects/admission-plugin.ts';

const group = 'scheduling.k8s.io';

/** Sets the priority of a pod or pod group from its class, or else from the default class, or 0. */
class Priority implements AdmissionPlugin {
  readonly name = 'Priority';
  readonly resources = ['pods', 'podgroups.scheduling.k8s.io', 'priorityclasses.scheduling.k8s.io'];
  readonly #store: ObjectStore;

  constructor(store: ObjectStore) {
    this.#store = store;
  }

  async mutate(request: AdmissionRequest): Promise<void> {
    if (isNewPod(request)) await this.#setPodPriority(request, request.object as unknown as Pod);
    if (request.operation === 'CREATE' && request.subresource === '' && isFor(request, group, 'podgroups')) {
      await this.#setGroupPriority(request, request.object as unknown as PodGroup);
    }
    if (request.operation !== 'UPDATE' || request.subresource !== '' || !isFor(request, '', 'pods')) return;
    const pod = request.object as unknown as Pod;
    const old = request.old as unknown as Pod;
    // If an update omits `priority` or `preemptionPolicy`, keep the old value.
    if (pod.spec === undefined) return;
    if (old.spec?.priority !== undefined) pod.spec.priority ??= old.spec.priority;
    if (old.spec?.preemptionPolicy !== undefined) pod.spec.preemptionPolicy ??= old.spec.preemptionPolicy;
  }

  /** Refuses a second default class. */
  async validate(request: AdmissionRequest): Promise<void> {
    if (request.operation === 'DELETE' || request.subresource !== '' || !isFor(request, group, 'priorityclasses'))
      return;
    const added = request.object as unknown as PriorityClass;
    if (!added.globalDefault) return;
    const name = (await this.#default())?.metadata?.name;
    if (name === undefined || (request.operation === 'UPDATE' && name === added.metadata?.name)) return;
    throw refusal(request, `PriorityClass ${name} is already marked as default. Only one default can exist`);
  }

  /** Returns the class that the spec names. If it names none, returns the default class and sets it in the spec. */
  async #classOf(
    request: AdmissionRequest,
    spec: Pick<PodGroupSpec, 'priorityClassName'>,
  ): Promise<PriorityClass | undefined> {
    if (spec.priorityClassName) {
      const found = await this.#store.get(group, 'priorityclasses', '', spec.priorityClassName);
      if (found === undefined) throw refusal(request, `no PriorityClass with name ${spec.priorityClassName} was found`);
      return found;
    }
    const chosen = await this.#default();
    if (chosen?.metadata?.name) spec.priorityClassName = chosen.metadata.name;
    return chosen;
  }

  async #setGroupPriority(request: AdmissionRequest, { spec }: PodGroup): Promise<void> {
    const value = (await this.#classOf(request, spec))?.value ?? 0;
    if (spec.priority !== undefined && spec.priority !== value) {
      const why =
        `priority set in the pod group (${spec.priority}) must match the priority computed (${value}) ` +
        'based on the priority class set in the spec';
      throw refusal(request, why);
    }
    spec.priority = value;
  }

  async #setPodPriority(request: AdmissionRequest, { spec }: Pod): Promise<void> {
    if (spec === undefined) return;
    const chosen = await this.#classOf(request, spec);
    const value = chosen?.value ?? 0;
    if (spec.priority !== undefined && spec.priority !== null && spec.priority !== value) {
      const why =
        `the integer value of priority (${spec.priority}) must not be provided in pod spec; ` +
        `priority admission controller computed ${value} from the given PriorityClass name`;
      throw refusal(request, why);
    }
    spec.priority = value;
    const policy = chosen?.preemptionPolicy ?? 'PreemptLowerPriority';
    if ((spec.preemptionPolicy ?? policy) !== policy) {
      const why =
        `the string value of PreemptionPolicy (${spec.preemptionPolicy}) must not be provided in pod spec; ` +
        `priority admission controller computed ${policy} from the given PriorityClass name`;
      throw refusal(request, why);
    }
    spec.preemptionPolicy = policy;
  }

  /** Returns the default class. If concurrent writes have created several, the lowest value wins. */
  async #default(): Promise<PriorityClass | undefined> {
    const all = (await this.#store.list(group, 'priorityclasses')) as unknown as readonly PriorityClass[];
    const defaults = all.filter(({ globalDefault }) => globalDefault);
    return defaults.sort((a, b) => (a.value ?? 0) - (b.value ?? 0))[0];
  }
}

export const priority = (store: ObjectStore): AdmissionPlugin => new Priority(store);
