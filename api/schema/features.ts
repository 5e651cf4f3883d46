/** Minor versions of Kubernetes whose API the server can serve, the newest last. */
export const servedMinors = [36, 37] as const;
export type ServedMinor = (typeof servedMinors)[number];
export const newestMinor = 37;

/**
 * The Kubernetes feature gates that the API server supports, each with the first minor version that enables it by
 * default.
 */
const since = {
  AllowUnsafeMalformedObjectDeletion: 37,
  ClusterTrustBundle: 37,
  ClusterTrustBundleProjection: 37,
  ConstrainedImpersonation: 36,
  CoordinatedLeaderElection: Infinity,
  DRAPartitionableDevicesType: Infinity,
  DRAResourcePoolStatus: Infinity,
  GenericWorkload: Infinity,
  HPAGeneration: 37,
  HPAScaleToZero: 37,
  MaxUnavailableStatefulSet: 37,
  PodCertificateRequest: 37,
  PodLevelResourcesFixDefaulting: 37,
  SELinuxMount: 37,
  StorageVersionAPI: Infinity,
  StorageVersionMigrator: 37,
  VolumeLimitScaling: 37,
};

export type Feature = keyof typeof since;
/** the features that are on */
export type Features = ReadonlySet<Feature>;

const all = Object.keys(since) as Feature[];
export const isFeature = (name: string): name is Feature => Object.hasOwn(since, name);

/** Gates of fields in the type table that are off in Kubernetes, and that this server cannot turn on. */
const alwaysOff = new Set(
  (
    'AtomicWriteVolumeUserFields CSIVolumeHealth CompositePodGroup DRADerivedAttributes DRADeviceCompatibilityGroups ' +
    'DRAListTypeAttributes DRANodeAllocatableResources DRAOptionalNodeOperations DRAWorkloadResourceClaims ' +
    'EmptyDirVolumeMode EvictionRequestAPI GRPCContainerProbeTLS H2CContainerProbe ' +
    'InPlacePodVerticalScalingSchedulerPreemption PodGroupPreemptionPolicy TopologyAwareWorkloadScheduling ' +
    'VolumeBindMountOptions WorkloadWithJob'
  ).split(' '),
);

/** True if a gate that the type table names is off. */
export function isOff(gate: string, features: Features): boolean {
  // the type table has another name for this gate
  if (gate === 'PodCertificateProjection') return !features.has('PodCertificateRequest');
  return isFeature(gate) ? !features.has(gate) : alwaysOff.has(gate);
}

export interface FeatureChoice {
  /** --emulated-version: the minor version of Kubernetes whose API to serve; default the newest */
  readonly emulatedMinor?: ServedMinor;
  /** --feature-gates: overrides of the version's defaults */
  readonly featureGates?: ReadonlyMap<Feature, boolean>;
}

export const featuresOf = ({ emulatedMinor = newestMinor, featureGates }: FeatureChoice): Features =>
  new Set(all.filter((feature) => featureGates?.get(feature) ?? since[feature] <= emulatedMinor));

/** A gate as text: `GenericWorkload=true` */
export const gatePattern = new RegExp(`^(${all.join('|')})=(true|false)$`);

/** Reads strings that match `gatePattern`. */
export const gatesFrom = (texts: readonly string[]): Map<Feature, boolean> =>
  new Map(texts.map((text) => [text.split('=')[0] as Feature, text.endsWith('=true')]));
