import { tolerates } from '../../../api/pods/tolerations.ts';
import type { Device, DeviceTaintRule, DeviceToleration, ResourceSlice } from '../../../api/types/resource-v1.ts';

const selectsSlice = ({ deviceSelector: selector }: DeviceTaintRule['spec'], { spec }: ResourceSlice): boolean =>
  selector !== undefined &&
  (selector.driver === undefined || selector.driver === spec.driver) &&
  (selector.pool === undefined || selector.pool === spec.pool.name);

/** Adds the taint of each DeviceTaintRule to the devices that the rule selects. */
export function withRules(slice: ResourceSlice, rules: readonly DeviceTaintRule[]): ResourceSlice {
  const own = rules.filter(({ spec }) => selectsSlice(spec, slice));
  if (own.length === 0) return slice;
  const tainted = (device: Device): Device => {
    const more = own.flatMap(({ spec: { deviceSelector, taint } }) =>
      taint && (deviceSelector?.device ?? device.name) === device.name ? [taint] : [],
    );
    return more.length === 0 ? device : { ...device, taints: [...(device.taints ?? []), ...more] };
  };
  return { ...slice, spec: { ...slice.spec, devices: slice.spec.devices?.map(tainted) } };
}

export const isTolerated = ({ taints }: Device, tolerations: readonly DeviceToleration[] | undefined): boolean =>
  (taints ?? []).every(
    (taint) =>
      (taint.effect !== 'NoSchedule' && taint.effect !== 'NoExecute') ||
      (tolerations ?? []).some((toleration) => tolerates(toleration, taint)),
  );
