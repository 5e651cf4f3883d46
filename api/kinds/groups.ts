/** The order in which clients prefer the built-in groups and their versions, as in kube-apiserver. */
interface GroupOrder {
  /** `groupPriorityMinimum` of the group's APIServices */
  readonly priority: number;
  /** `versionPriority` of the versions that do not use the default (15 for v1, 9 for beta, 1 for alpha) */
  readonly versions?: Readonly<Record<string, number>>;
}

export const groupOrder: Readonly<Record<string, GroupOrder>> = {
  '': { priority: 18_000, versions: { v1: 1 } },
  apps: { priority: 17_800 },
  'events.k8s.io': { priority: 17_750 },
  'authentication.k8s.io': { priority: 17_700 },
  'authorization.k8s.io': { priority: 17_600 },
  autoscaling: { priority: 17_500, versions: { v2: 30 } },
  batch: { priority: 17_400 },
  'certificates.k8s.io': { priority: 17_300 },
  'networking.k8s.io': { priority: 17_200 },
  policy: { priority: 17_100 },
  'rbac.authorization.k8s.io': { priority: 17_000 },
  'storage.k8s.io': { priority: 16_800 },
  'apiextensions.k8s.io': { priority: 16_700 },
  'admissionregistration.k8s.io': { priority: 16_700, versions: { v1beta1: 12, v1alpha1: 9 } },
  'scheduling.k8s.io': { priority: 16_600 },
  'coordination.k8s.io': { priority: 16_500, versions: { v1beta1: 13, v1alpha2: 12 } },
  'node.k8s.io': { priority: 16_300 },
  'discovery.k8s.io': { priority: 16_200 },
  'resource.k8s.io': { priority: 16_200, versions: { v1: 21, v1beta2: 15 } },
  'flowcontrol.apiserver.k8s.io': { priority: 16_100, versions: { v1: 21 } },
  'internal.apiserver.k8s.io': { priority: 16_000, versions: { v1alpha1: 9 } },
  'storagemigration.k8s.io': { priority: 15_800 },
};
