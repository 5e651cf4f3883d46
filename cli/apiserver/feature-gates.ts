import { isFeature, type Feature } from '../../api/schema/features.ts';
import { goBoolean } from '../../base/text/go-flag-values.ts';
import { invalidArgument } from '../flags/flags.ts';
import type { Notice } from '../flags/foreign-flag.ts';

// The feature gates of kube-apiserver 1.37, grouped by their upstream defaults.
/** always on */
const lockedOn =
  'AggregatedDiscoveryRemoveBetaType CPUManagerPolicyOptions CRDValidationRatcheting ' +
  'CSIServiceAccountTokenSecrets CustomResourceFieldSelectors DRAAdminAccess DRADeviceTaintRules ' +
  'DRADeviceTaints DRAExtendedResource DRAPrioritizedList DRAResourceClaimDeviceStatus DeclarativeValidation ' +
  'DisableAllocatorDualWrite DisableCPUQuotaWithExclusiveCPUs DisableNodeKubeProxyVersion ' +
  'DynamicResourceAllocation ExecProbeTimeout ExternalServiceAccountTokenSigner HPAConfigurableTolerance ' +
  'HostnameOverride ImageMaximumGCAge ImageVolume InOrderInformers InPlacePodVerticalScaling ' +
  'InPlacePodVerticalScalingInitContainers JobManagedBy KubeletCgroupDriverFromCRI KubeletFineGrainedAuthz ' +
  'KubeletPSI KubeletPodResourcesDynamicResources KubeletPodResourcesGet KubeletTracing ' +
  'MatchLabelKeysInPodAffinity MultiCIDRServiceAllocator MutableCSINodeAllocatableCount NFTablesProxyMode ' +
  'NodeDeclaredFeatures NodeInclusionPolicyInPodTopologySpread NodeLogQuery NodeSwap PLEGOnDemandRelist ' +
  'PodObservedGenerationTracking PodReadyToStartContainersCondition PodSchedulingReadiness ' +
  'PreferSameTrafficDistribution ProcMountType RecoverVolumeExpansionFailure RecursiveReadOnlyMounts ' +
  'RelaxedEnvironmentVariableValidation RelaxedServiceNameValidation SELinuxChangePolicy ' +
  'SELinuxMountReadWriteOncePod SeparateTaintEvictionController ServiceAccountTokenJTI ' +
  'ServiceAccountTokenNodeBinding ServiceAccountTokenNodeBindingValidation ServiceAccountTokenPodNodeInfo ' +
  'SupplementalGroupsPolicy SystemdWatchdog TopologyManagerPolicyOptions UserNamespacesSupport ' +
  'VolumeAttributesClass WatchCacheInitializationPostStartHook WinDSR WinOverlay';
/** always off */
const lockedOff =
  'AllowOverwriteTerminationGracePeriodSeconds DeclarativeValidationTakeover GitRepoVolumeDriver ' +
  'SeparateCacheWatchRPC';
/** on by default */
const usuallyOn =
  'APIResponseCompression APIServerIdentity AllowParsingUserUIDFromCertAuth AllowServiceExternalIPs ' +
  'AllowUnsafeMalformedObjectDeletion AtomicFIFO AuthorizePodWebsocketUpgradeCreatePermission ' +
  'CPUManagerPolicyBetaOptions CRDObservedGenerationTracking ClearingNominatedNodeNameAfterBinding ' +
  'ClientsAllowCARotation ClientsAllowTLSCacheGC ClusterTrustBundle ClusterTrustBundleProjection ComponentFlagz ' +
  'ComponentStatusz ConcurrentWatchObjectDecode ConstrainedImpersonation ContainerCheckpoint ' +
  'ContainerRestartRules ContextualLogging CustomCPUCFSQuotaPeriod DRAConsumableCapacity ' +
  'DRADeviceBindingConditions DRAFractionalCapacityRange DRAPartitionableDevices ' +
  'DRAResourceClaimGranularStatusAuthorization DRASchedulerFilterTimeout DeclarativeValidationBeta ' +
  'DeploymentReplicaSetTerminatingReplicas DetectCacheInconsistency EnvFiles EtcdRangeStream ' +
  'ExcludeAdmissionWebhookVirtualResources ExtendWebSocketsToKubelet GracefulNodeShutdown ' +
  'GracefulNodeShutdownBasedOnPodPriority HPAGeneration HPAOptimizedSelectorStore HPAScaleToZero ' +
  'HugepageAwareEviction InOrderInformersBatchProcess InPlacePodLevelResourcesVerticalScaling ' +
  'InformerResourceVersion KubeProxyIPVS KubeletCrashLoopBackOffMax KubeletEnsureSecretPulledImages ' +
  'KubeletInUserNamespace KubeletPodResourcesListUseActivePods KubeletSeparateDiskGC ' +
  'KubeletServiceAccountTokenForCredentialProviders ListFromCacheSnapshot LoggingBetaOptions ' +
  'LoggingStableOptions ManifestBasedAdmissionControlConfig MatchLabelKeysInPodTopologySpread ' +
  'MatchLabelKeysInPodTopologySpreadSelectorMerge MaxUnavailableStatefulSet MemoryQoS ' +
  'MutablePodResourcesForSuspendedJobs MutableSchedulingDirectivesForSuspendedJobs MutatingAdmissionPolicy ' +
  'NFTablesNetlink NodeControllerLeaseCircuitBreaker NominatedNodeNameForExpectation OpenAPIEnums ' +
  'OpportunisticBatching PersistentVolumeClaimUnusedSinceTime PodCertificateRequest PodDeletionCost ' +
  'PodLevelResources PodLevelResourcesFixDefaulting PodLevelResourcesFixKubeletQOSClass ' +
  'PodTopologyLabelsAdmission PodsAPI PortForwardWebsockets ReloadKubeletClientCAFile ' +
  'ReloadKubeletServerCertificateFile RemoteRequestHeaderUID ResourceHealthStatus ResourceHealthStatusMessage ' +
  'RestartAllContainersOnContainerExits RotateKubeletServerCertificate SELinuxMount SchedulerAsyncPreemption ' +
  'SchedulerPopFromBackoffQ ServiceAccountNodeAudienceRestriction ServiceCIDRStatusFieldWiping ' +
  'SizeBasedListCostEstimate StaleControllerConsistencyDaemonSet StaleControllerConsistencyHPA ' +
  'StaleControllerConsistencyJob StaleControllerConsistencyReplicaSet StaleControllerConsistencyStatefulSet ' +
  'StatefulSetSemanticRevisionComparison StorageCapacityScoring StorageNamespaceIndex StorageVersionHash ' +
  'StorageVersionMigrator StrictIPCIDRValidation StructuredAuthenticationConfigurationEgressSelector ' +
  'StructuredAuthenticationConfigurationJWKSMetrics TokenRequestServiceAccountUIDValidation ' +
  'TopologyManagerPolicyBetaOptions TranslateStreamCloseWebsocketRequests UnauthenticatedHTTP2DOSMitigation ' +
  'UnknownVersionInteroperabilityProxy UnlockWhileProcessingFIFO VolumeLimitScaling WatchList WatchListClient ' +
  'WatchListCompression WebhookRoundTripLoadBalancing WindowsGracefulNodeShutdown';
/** off by default */
const usuallyOff =
  'APIServerWebhookAuthenticationToken APIServingWithRoutine AllowDNSOnlyNodeCSR ' +
  'AllowInsecureKubeletCertificateSigningRequests AtomicWriteVolumeUserFields CBORServingAndStorage ' +
  'CPUManagerPolicyAlphaOptions CRIListStreaming CSIVolumeHealth ChangeContainerStatusOnKubeletRestart ' +
  'ClientsAllowCBOR ClientsPreferCBOR CloudControllerManagerWatchBasedRoutesReconciliation ' +
  'CloudControllerManagerWebhook CompositePodGroup ConsistentListFromCacheSkipTimeoutFallback ' +
  'ContainerStopSignals CoordinatedLeaderElection CrossNamespaceVolumeDataSource DRADerivedAttributes ' +
  'DRADeviceCompatibilityGroups DRAListTypeAttributes DRANodeAllocatableResources DRAOptionalNodeOperations ' +
  'DRAPartitionableDevicesType DRAResourcePoolStatus DRAWorkloadResourceClaims DefaultPodSysctls ' +
  'EmptyDirVolumeMode EventedPLEG EvictionRequestAPI GRPCContainerProbeTLS GenericWorkload H2CContainerProbe ' +
  'ImageVolumeWithDigest InPlacePodVerticalScalingExclusiveCPUs InPlacePodVerticalScalingExclusiveMemory ' +
  'InPlacePodVerticalScalingMemoryBackedVolumes InPlacePodVerticalScalingSchedulerPreemption ' +
  'InterPodAffinityHostnameFastPath KMSv1 KubeProxyNFTablesLocalhostNodePorts KubeletAllocatedPodsEndpoint ' +
  'KubeletRegistrationGetOnExistsOnly LocalStorageCapacityIsolationFSQuotaMonitoring LoggingAlphaOptions ' +
  'MutablePVNodeAffinity NativeHistograms NodeLifecycleConditions PodAndContainerStatsFromCRI ' +
  'PodGroupPreemptionPolicy PodLevelResourceManagers PodLogsQuerySplitStreams QOSReserved ' +
  'ReduceDefaultCrashLoopBackOffDecay RuntimeClassInImageCriApi SchedulerAsyncAPICalls ' +
  'SchedulerPreQueueingHints ShardedListAndWatch StatefulSetRecreateStrategy StorageVersionAPI ' +
  'TaintTolerationComparisonOperators TopologyAwareWorkloadScheduling TopologyManagerPolicyAlphaOptions ' +
  'UserNamespacesHostNetworkSupport VolumeBindMountOptions WindowsCPUAndMemoryAffinity WindowsHostNetwork ' +
  'WorkloadWithJob';

interface Gate {
  readonly fallback: boolean;
  readonly locked: boolean;
}

const gates = new Map<string, Gate>();
const add = (names: string, gate: Gate): void => {
  for (const name of names.split(' ')) gates.set(name, gate);
};
add(lockedOn, { fallback: true, locked: true });
add(lockedOff, { fallback: false, locked: true });
add(usuallyOn, { fallback: true, locked: false });
add(usuallyOff, { fallback: false, locked: false });

/** Names that switch all alpha or all beta gates at once. They have no effect in Kuorum. */
const groups: ReadonlySet<string> = new Set(['AllAlpha', 'AllBeta']);

export interface FeatureGates {
  /** the gates that take effect in Kuorum */
  readonly chosen: ReadonlyMap<Feature, boolean>;
  readonly notices: readonly Notice[];
}

/**
 * Reads `A=true,B=false`. Error messages match those of Kubernetes.
 * Only a few gates take effect in Kuorum. Changing another gate from its default just adds a warning to `notices`.
 * Changing a locked gate throws.
 */
export function readFeatureGates(texts: readonly string[]): FeatureGates {
  const notices: Notice[] = [];
  const chosen = new Map<Feature, boolean>();
  for (const part of texts) {
    const [name = '', value = ''] = part.split(/=(.*)/s).map((each) => each.trim());
    if (!part.includes('=')) throw invalidArgument('feature-gates', part, `missing bool value for ${name}`);
    const isWanted = goBoolean(value.toLowerCase());
    if (isWanted === undefined) {
      throw invalidArgument('feature-gates', part, `invalid value of ${name}=${value}`);
    }
    const gate = gates.get(name);
    if (gate === undefined && !groups.has(name))
      throw invalidArgument('feature-gates', part, `unrecognized feature gate: ${name}`);
    if (gate?.locked === true && gate.fallback !== isWanted) {
      throw invalidArgument(
        'feature-gates',
        part,
        `cannot set feature gate ${name} to ${isWanted}, feature is locked to ${gate.fallback}`,
      );
    }
    if (isFeature(name)) chosen.set(name, isWanted);
    else if (gate?.fallback !== isWanted) {
      const text = `--feature-gates=${name}=${isWanted} has no effect: Kuorum cannot turn this feature on or off`;
      notices.push({ level: 'warn', fields: { gate: name, value: isWanted }, text });
    }
  }
  return { chosen, notices };
}
