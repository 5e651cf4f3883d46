/**
 * Beta and alpha versions, which a server serves only when enabled (`--runtime-config`).
 * They reuse the types of the storage version (`main`), unless the type table defines separate types for them.
 */
export interface UnstableVersion {
  readonly group: string;
  readonly version: string;
  readonly resources: readonly string[];
  /** the version in which these resources are stored, and in which api/kinds defines them; default v1 */
  readonly main?: string;
  /** the minor version of Kubernetes that deprecates this API version; it is removed three releases later */
  readonly deprecatedIn?: number;
  /** true if the deprecation warning recommends v1 */
  readonly recommendsV1?: boolean;
}

const policies = ['mutatingadmissionpolicies', 'mutatingadmissionpolicybindings'];
const devices = ['deviceclasses', 'resourceclaims', 'resourceclaimtemplates', 'resourceslices'];

/** Within an API group, the newest version comes first, as in discovery. */
export const unstableVersions: readonly UnstableVersion[] = [
  {
    group: 'certificates.k8s.io',
    version: 'v1beta1',
    resources: ['clustertrustbundles', 'podcertificaterequests'],
    deprecatedIn: 37,
    recommendsV1: true,
  },
  {
    group: 'networking.k8s.io',
    version: 'v1beta1',
    resources: ['ipaddresses', 'servicecidrs'],
    deprecatedIn: 34,
  },
  {
    group: 'storage.k8s.io',
    version: 'v1beta1',
    resources: ['volumeattributesclasses'],
    deprecatedIn: 34,
    recommendsV1: true,
  },
  {
    group: 'admissionregistration.k8s.io',
    version: 'v1beta1',
    resources: policies,
    deprecatedIn: 37,
    recommendsV1: true,
  },
  { group: 'admissionregistration.k8s.io', version: 'v1alpha1', resources: policies, deprecatedIn: 35 },
  { group: 'scheduling.k8s.io', version: 'v1beta1', resources: ['podgroups', 'workloads'], main: 'v1beta1' },
  { group: 'coordination.k8s.io', version: 'v1beta1', resources: ['leasecandidates'], main: 'v1beta1' },
  {
    group: 'coordination.k8s.io',
    version: 'v1alpha2',
    resources: ['leasecandidates'],
    main: 'v1beta1',
    deprecatedIn: 35,
  },
  { group: 'internal.apiserver.k8s.io', version: 'v1alpha1', resources: ['storageversions'], main: 'v1alpha1' },
  { group: 'resource.k8s.io', version: 'v1beta2', resources: devices, deprecatedIn: 36 },
  { group: 'resource.k8s.io', version: 'v1beta2', resources: ['devicetaintrules'] },
  { group: 'resource.k8s.io', version: 'v1beta1', resources: devices, deprecatedIn: 35 },
  { group: 'resource.k8s.io', version: 'v1alpha3', resources: ['devicetaintrules'], deprecatedIn: 36 },
  { group: 'resource.k8s.io', version: 'v1alpha3', resources: ['resourcepoolstatusrequests'], main: 'v1alpha3' },
  {
    group: 'storagemigration.k8s.io',
    version: 'v1beta1',
    resources: ['storageversionmigrations'],
    deprecatedIn: 37,
    recommendsV1: true,
  },
];

/** The first minor version of Kubernetes that no longer serves this API version. */
export const endOf = ({ deprecatedIn = Infinity }: UnstableVersion): number => deprecatedIn + 3;

/** Finds the entry for a group and version. With `resource`, the entry must also list that resource. */
export const unstableVersion = (group: string, version: string, resource?: string): UnstableVersion | undefined =>
  unstableVersions.find(
    (each) =>
      each.group === group && each.version === version && (resource === undefined || each.resources.includes(resource)),
  );
