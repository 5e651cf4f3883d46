/** Settings for all autoscalers, named after kube-controller-manager's flags `--horizontal-pod-autoscaler-…`. */
export interface AutoscalerSettings {
  readonly syncPeriodMs: number;
  readonly downscaleStabilizationMs: number;
  readonly tolerance: number;
  readonly cpuInitializationMs: number;
  readonly initialReadinessMs: number;
  /** how many autoscalers are handled at a time */
  readonly concurrentSyncs: number;
}

export const autoscalerDefaults: AutoscalerSettings = {
  syncPeriodMs: 15_000,
  downscaleStabilizationMs: 300_000,
  tolerance: 0.1,
  cpuInitializationMs: 300_000,
  initialReadinessMs: 30_000,
  concurrentSyncs: 5,
};
