import { didYouMean } from '../../../base/text/suggest.ts';
import { fields } from '../../../node/kubelet/configuration/fields.ts';
import type { FlagMap } from '../config/component-flags.ts';

type FieldName = keyof typeof fields;

/** Maps each kubelet flag that a cluster's configuration may set to its KubeletConfiguration field. */
const fieldOfFlag: Readonly<Record<string, FieldName>> = {
  'allowed-unsafe-sysctls': 'allowedUnsafeSysctls',
  'cgroups-per-qos': 'cgroupsPerQOS',
  'container-log-max-files': 'containerLogMaxFiles',
  'container-log-max-size': 'containerLogMaxSize',
  'enforce-node-allocatable': 'enforceNodeAllocatable',
  'eviction-hard': 'evictionHard',
  'eviction-max-pod-grace-period': 'evictionMaxPodGracePeriod',
  'eviction-minimum-reclaim': 'evictionMinimumReclaim',
  'eviction-pressure-transition-period': 'evictionPressureTransitionPeriod',
  'eviction-soft': 'evictionSoft',
  'eviction-soft-grace-period': 'evictionSoftGracePeriod',
  'file-check-frequency': 'fileCheckFrequency',
  'image-gc-high-threshold': 'imageGCHighThresholdPercent',
  'image-gc-low-threshold': 'imageGCLowThresholdPercent',
  'kube-reserved': 'kubeReserved',
  'max-pods': 'maxPods',
  'minimum-image-ttl-duration': 'imageMinimumGCAge',
  'node-status-update-frequency': 'nodeStatusUpdateFrequency',
  'pod-manifest-path': 'staticPodPath',
  'pod-max-pids': 'podPidsLimit',
  'pods-per-core': 'podsPerCore',
  'system-reserved': 'systemReserved',
};

/** Converts a flag's value to its field's type. An invalid value stays a string, which later fails validation. */
function typed(name: FieldName, text: string): unknown {
  const { fallback, show } = fields[name];
  const like = show(fallback as never);
  const items = text.split(',').flatMap((item) => item.trim() || []);
  if (typeof like === 'number') return /^-?\d+$/.test(text) ? Number(text) : text;
  if (typeof like === 'boolean') return /^(true|false)$/i.test(text) ? text.toLowerCase() === 'true' : text;
  if (Array.isArray(like)) return items;
  // memory=1Gi, or memory.available<100Mi
  return typeof like === 'object' ? Object.fromEntries(items.map((item) => item.split(/[=<]/))) : text;
}

/** Returns the flags as fields of a KubeletConfiguration. Throws for an unsupported flag. */
export const fieldsOfFlags = (flags: FlagMap): Record<string, unknown> =>
  Object.fromEntries(
    Object.entries(flags).map(([flag, value]) => {
      const name = Object.hasOwn(fieldOfFlag, flag) ? fieldOfFlag[flag] : undefined;
      if (name !== undefined) return [name, typed(name, [value].flat().join(','))];
      if (/^(node-labels|register-with-taints)$/.test(flag)) throw new Error(`use nodes.groups instead of --${flag}`);
      const known = Object.keys(fieldOfFlag);
      throw new Error(
        `--${flag} cannot be set here; the supported flags are: ${known.join(', ')}${didYouMean(flag, known)}`,
      );
    }),
  );
