import type { ReplicaSet, StatefulSet } from '../../../api/types/apps-v1.ts';
import type { Namespace, ReplicationController, Service } from '../../../api/types/core-v1.ts';
import type { PodGroup } from '../../../api/types/scheduling-v1beta1.ts';
import * as refs from '../../../client/resources.ts';
import type { KubeObject, Lister, ResourceRef } from '../../../client/types.ts';
import type { DeviceListers } from '../devices/cluster-devices.ts';
import type { StorageListers } from '../pod-volumes.ts';

/** Listers for the objects, other than nodes and pods, that the scheduler reads. */
export interface ClusterListers extends StorageListers, DeviceListers {
  readonly services: Lister<Service>;
  readonly replicaSets: Lister<ReplicaSet>;
  readonly statefulSets: Lister<StatefulSet>;
  readonly replicationControllers: Lister<ReplicationController>;
  readonly namespaces: Lister<Namespace>;
  readonly podGroups: Lister<PodGroup>;
}

export type ListerOf = <T extends KubeObject>(ref: ResourceRef<T>) => Lister<T>;

export const clusterListers = (listerOf: ListerOf): ClusterListers => ({
  services: listerOf(refs.services),
  replicaSets: listerOf(refs.replicaSets),
  statefulSets: listerOf(refs.statefulSets),
  replicationControllers: listerOf(refs.replicationControllers),
  namespaces: listerOf(refs.namespaces),
  podGroups: listerOf(refs.podGroups),
  claims: listerOf(refs.persistentVolumeClaims),
  volumes: listerOf(refs.persistentVolumes),
  storageClasses: listerOf(refs.storageClasses),
  csiNodes: listerOf(refs.csiNodes),
  csiDrivers: listerOf(refs.csiDrivers),
  capacities: listerOf(refs.csiStorageCapacities),
  attachments: listerOf(refs.volumeAttachments),
  deviceClaims: listerOf(refs.resourceClaims),
  deviceClasses: listerOf(refs.deviceClasses),
  slices: listerOf(refs.resourceSlices),
  taintRules: listerOf(refs.deviceTaintRules),
});
