import { matcherOfSet } from '../../api/meta/labels.ts';
import type { Pod, Service } from '../../api/types/core-v1.ts';
import { pods } from '../../client/resources.ts';
import { keyOf, type Lister } from '../../client/types.ts';
import { hasManagedEndpoints } from './service-ports.ts';
import { watch, type Source } from './watch.ts';

const selects = (service: Service, pod: Pod): boolean =>
  matcherOfSet(service.spec?.selector ?? {}).matches(pod.metadata?.labels);

/** Returns the keys of the Services that select any of these versions of a pod. */
export const servicesSelecting = (services: Lister<Service>, ...versions: (Pod | undefined)[]): string[] =>
  services
    .list(versions[0]?.metadata?.namespace)
    .filter((service) => hasManagedEndpoints(service) && versions.some((pod) => pod && selects(service, pod)))
    .map(keyOf);

/** When a pod changes, enqueues the Services that select it now or selected it before the change. */
export const podsOfServices = (services: Lister<Service>): Source =>
  watch(pods, { wakes: (pod, before) => servicesSelecting(services, pod, before) });

export const podsOf = (service: Service, known: Lister<Pod>): Pod[] =>
  known.list(service.metadata?.namespace).filter((pod) => selects(service, pod));
