import type { Taint } from '../../../api/types/core-v1.ts';
import { amounts, duration, objects, oneOf, size, text, texts, whole, yesOrNo, type Field } from './field-kinds.ts';

export interface PriorityGrace {
  readonly priority: number;
  readonly shutdownGracePeriodSeconds: number;
}

/** As in Kubernetes, a missing number is 0, and an unknown field does not stop the kubelet. */
const priorityGraces: Field<readonly PriorityGrace[]> = {
  ...objects<PriorityGrace>(),
  read: (name, value, ignored) => {
    const entries = objects().read(name, value);
    return entries.map((entry, i) => {
      const grace = { priority: 0, shutdownGracePeriodSeconds: 0 };
      for (const [key, given] of Object.entries(entry)) {
        if (Object.hasOwn(grace, key) && Number.isFinite(Number(given)))
          grace[key as keyof PriorityGrace] = Number(given);
        else ignored?.push(`${name}[${i}].${key}`);
      }
      return grace;
    });
  },
};

const taintFields: ReadonlySet<string> = new Set(['key', 'value', 'effect', 'timeAdded']);

const taints: Field<readonly Taint[]> = {
  ...objects<Taint>(),
  read: (name, value, ignored) => {
    const entries = objects<Taint>().read(name, value);
    for (const [i, entry] of entries.entries())
      for (const key of Object.keys(entry)) if (!taintFields.has(key)) ignored?.push(`${name}[${i}].${key}`);
    return entries;
  },
};

const seconds = 1000;
const minutes = 60 * seconds;

/** The supported fields of KubeletConfiguration (kubelet.config.k8s.io/v1beta1), with Kubernetes' defaults. */
export const fields = {
  // the server
  address: text('0.0.0.0'),
  port: whole(10_250, 1, 65_535),
  tlsCertFile: text(),
  tlsPrivateKeyFile: text(),
  'authentication.x509.clientCAFile': text(),
  'authentication.webhook.enabled': yesOrNo(true),
  'authentication.webhook.cacheTTL': duration(2 * minutes),
  'authentication.anonymous.enabled': yesOrNo(false),
  'authorization.mode': oneOf('Webhook', 'AlwaysAllow'),
  'authorization.webhook.cacheAuthorizedTTL': duration(5 * minutes),
  'authorization.webhook.cacheUnauthorizedTTL': duration(30 * seconds),
  // certificates
  rotateCertificates: yesOrNo(false),
  serverTLSBootstrap: yesOrNo(false),
  // the node
  containerRuntimeEndpoint: text(),
  nodeStatusUpdateFrequency: duration(10 * seconds),
  registerWithTaints: taints,
  maxPods: whole(110, 0),
  podsPerCore: whole(0, 0),
  podCIDR: text(),
  clusterDomain: text(),
  clusterDNS: texts(),
  allowedUnsafeSysctls: texts(),
  // static pods
  staticPodPath: text(),
  fileCheckFrequency: duration(20 * seconds),
  // cgroups
  cgroupsPerQOS: yesOrNo(true),
  cgroupDriver: oneOf('cgroupfs', 'systemd'),
  podPidsLimit: whole(-1, -1),
  singleProcessOOMKill: yesOrNo(false),
  systemReserved: amounts(),
  kubeReserved: amounts(),
  enforceNodeAllocatable: texts('pods'),
  // clean-up
  imageMinimumGCAge: duration(2 * minutes),
  imageMaximumGCAge: duration(0),
  imageGCHighThresholdPercent: whole(85, 0, 100),
  imageGCLowThresholdPercent: whole(80, 0, 100),
  containerLogMaxSize: size('10Mi'),
  containerLogMaxFiles: whole(5, 2),
  containerLogMonitorInterval: duration(10 * seconds),
  // eviction
  evictionHard: amounts({
    'imagefs.available': '15%',
    'imagefs.inodesFree': '5%',
    'memory.available': '100Mi',
    'nodefs.available': '10%',
    'nodefs.inodesFree': '5%',
  }),
  evictionSoft: amounts(),
  evictionSoftGracePeriod: amounts(),
  evictionMinimumReclaim: amounts(),
  evictionPressureTransitionPeriod: duration(5 * minutes),
  evictionMaxPodGracePeriod: whole(0, 0),
  mergeDefaultEvictionSettings: yesOrNo(false),
  // node shutdown and container restarts
  shutdownGracePeriod: duration(0),
  shutdownGracePeriodCriticalPods: duration(0),
  shutdownGracePeriodByPodPriority: priorityGraces,
  'crashLoopBackOff.maxContainerRestartPeriod': duration(300 * seconds),
};

type Fields = typeof fields;

/** The kubelet's settings, with durations in milliseconds and sizes in bytes. */
export type KubeletSettings = {
  readonly [K in keyof Fields]: Fields[K] extends Field<infer T> ? T : never;
};

export const defaultSettings = Object.fromEntries(
  Object.entries(fields).map(([name, field]) => [name, field.fallback]),
) as unknown as KubeletSettings;

/**
 * Settings for clusters on a user's own machine.
 * Its disk may be rather full, so eviction and image garbage collection are off. Tools such as kind do the same.
 */
export const localSettings: KubeletSettings = {
  ...defaultSettings,
  evictionHard: {},
  imageGCHighThresholdPercent: 100,
};

/** Tuning fields that this kubelet does not need. All values are accepted, without an effect. */
export const withoutEffect: ReadonlySet<string> = new Set([
  'configMapAndSecretChangeDetectionStrategy',
  'containerLogMaxWorkers',
  'contentType',
  'cpuManagerReconcilePeriod',
  'enableContentionProfiling',
  'eventBurst',
  'eventRecordQPS',
  'failCgroupV1',
  'failSwapOn',
  'featureGates',
  'hairpinMode',
  'healthzBindAddress',
  'healthzPort',
  'httpCheckFrequency',
  'iptablesDropBit',
  'iptablesMasqueradeBit',
  'kernelMemcgNotification',
  'kubeAPIBurst',
  'kubeAPIQPS',
  'logging',
  'makeIPTablesUtilChains',
  'maxOpenFiles',
  'maxParallelImagePulls',
  'memoryThrottlingFactor',
  'nodeLeaseDurationSeconds',
  'nodeStatusReportFrequency',
  'oomScoreAdj',
  'registryBurst',
  'registryPullQPS',
  'resolvConf',
  'runtimeRequestTimeout',
  'serializeImagePulls',
  'showHiddenMetricsForVersion',
  'streamingConnectionIdleTimeout',
  'syncFrequency',
  'volumePluginDir',
  'volumeStatsAggPeriod',
]);

/** Values that are accepted without an effect: Kubernetes' defaults that do not hold here, and zeros with a meaning. */
export const valuesWithoutEffect: ReadonlyMap<string, unknown> = new Map<string, unknown>([
  ['enableDebugFlagsHandler', true],
  ['enableProfilingHandler', true],
  ['enableSystemLogHandler', true],
  ['nodeStatusMaxImages', 0],
  ['podLogsDir', '/var/log/pods'],
  ['resolvConf', ''],
]);

/** Unsupported fields, each with the value that describes this kubelet. It refuses values that neither map has. */
export const unsupported: ReadonlyMap<string, unknown> = new Map<string, unknown>(
  Object.entries({
    cgroupRoot: '/',
    clientCertificateKeyAlgorithm: '',
    cpuCFSQuota: true,
    cpuCFSQuotaPeriod: '100ms',
    cpuManagerPolicy: 'none',
    cpuManagerPolicyOptions: {},
    defaultPodSysctls: {},
    enableControllerAttachDetach: true,
    enableDebugFlagsHandler: false,
    enableDebuggingHandlers: true,
    enableProfilingHandler: false,
    enableServer: true,
    enableSystemLogHandler: false,
    enableSystemLogQuery: false,
    imagePullCredentialsVerificationPolicy: 'NeverVerifyPreloadedImages',
    imageServiceEndpoint: '',
    kubeReservedCgroup: '',
    kubeletCgroups: '',
    localStorageCapacityIsolation: true,
    memoryManagerPolicy: 'None',
    memoryReservationPolicy: 'None',
    memorySwap: { swapBehavior: 'NoSwap' },
    nodeStatusMaxImages: 50,
    podLogsDir: '',
    preloadedImagesVerificationAllowlist: [],
    protectKernelDefaults: false,
    providerID: '',
    qosReserved: {},
    readOnlyPort: 0,
    registerNode: true,
    reservedMemory: [],
    reservedSystemCPUs: '',
    runOnce: false,
    seccompDefault: false,
    serverCertificateKeyAlgorithm: '',
    staticPodURL: '',
    staticPodURLHeader: {},
    systemCgroups: '',
    systemReservedCgroup: '',
    tlsCipherSuites: [],
    tlsCurvePreferences: [],
    tlsMinVersion: '',
    topologyManagerPolicy: 'none',
    topologyManagerPolicyOptions: {},
    topologyManagerScope: 'container',
    tracing: {},
    userNamespaces: { idsPerPod: 65_536 },
  }),
);
