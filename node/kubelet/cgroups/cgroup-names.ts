import { qosClassOf, type QosClass } from '../../../api/pods/qos-class.ts';
import type { Pod } from '../../../api/types/core-v1.ts';

/** The parent cgroup of all pods. The QoS classes Burstable and BestEffort have their own cgroups below it. */
export const podsCgroup = '/kubepods';

const classFolders: Record<QosClass, string> = { Guaranteed: '', Burstable: '/burstable', BestEffort: '/besteffort' };
export const qosClasses = Object.keys(classFolders) as readonly QosClass[];

export const qosCgroupPath = (qos: QosClass): string => `${podsCgroup}${classFolders[qos]}`;

export const podCgroupPathIn = (qos: QosClass, uid: string): string => `${qosCgroupPath(qos)}/pod${uid}`;

/** Returns the name for cgroupfs: `/kubepods/burstable/pod<uid>`. */
export const podCgroupPath = (pod: Pod): string => podCgroupPathIn(qosClassOf(pod), pod.metadata?.uid ?? '');

/**
 * Converts a cgroupfs path to systemd slices. In a slice's name, dashes separate the levels:
 * `/kubepods/burstable/poda-b` → `/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-poda_b.slice`
 */
export function systemdSliceOf(path: string): string {
  let name = '';
  const slices = path
    .split('/')
    .filter(Boolean)
    .map((part) => {
      name += `${name && '-'}${part.replaceAll('-', '_')}`;
      return `${name}.slice`;
    });
  return `/${slices.join('/')}`;
}
