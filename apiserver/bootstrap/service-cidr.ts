import { randomUUID } from 'node:crypto';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { familyItems } from '../../base/net/ip-block.ts';
import type { Storage } from '../storage/storage.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ServiceCIDR } from '../../api/types/networking-v1.ts';
import type { PostStartHook } from './post-start-hook.ts';

/** Returns the ServiceCIDR of the default range. It starts as Ready, because this server already allocates from it. */
function defaultServiceCidr(cidrs: readonly string[], now: string): KubeObject {
  return {
    kind: 'ServiceCIDR',
    apiVersion: 'networking.k8s.io/v1',
    metadata: { name: 'kubernetes', uid: randomUUID(), creationTimestamp: now, generation: 1 },
    spec: { cidrs },
    status: {
      conditions: [
        {
          type: 'Ready',
          status: 'True',
          lastTransitionTime: now,
          reason: '',
          message: 'Kubernetes default Service CIDR is ready',
        },
      ],
    },
  };
}

/**
 * Creates the default ServiceCIDR from `ranges` (--service-cluster-ip-range).
 * An existing one keeps its ranges, but gets the second family if the cluster becomes dual-stack.
 */
export const serviceCidrHook = ({ prefix, store }: Storage, ranges: string): PostStartHook => ({
  name: 'start-kubernetes-service-cidr-controller',
  async run(_objects, signal) {
    signal.throwIfAborted();
    const cidrs = familyItems(ranges);
    await store.update(`${prefix}kubernetes`, (current) => {
      const object = current?.object ?? defaultServiceCidr(cidrs, rfc3339(systemClock.nowMs()));
      const hasOnlyFirst = (object as ServiceCIDR).spec?.cidrs?.join() === cidrs[0];
      return { object: hasOnlyFirst ? { ...object, spec: { cidrs } } : object };
    });
  },
});
