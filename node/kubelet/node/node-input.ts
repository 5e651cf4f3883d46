import type { ContainerImage, Taint } from '../../../api/types/core-v1.ts';
import type { RuntimeFeatures } from '../runtime/runtime-features.ts';
import type { Machine } from './machine.ts';

export interface NodeInput {
  readonly name: string;
  /** one address for each IP family, the primary one first */
  readonly ips: readonly string[];
  /** the kubelet's port, or 0 */
  readonly port?: number;
  readonly labels: Readonly<Record<string, string>>;
  /** one CIDR, or an IPv4 and an IPv6 CIDR separated by a comma */
  readonly podCidr: string | undefined;
  readonly waitsForCloud?: boolean;
  /** the taints with which the node registers */
  readonly taints?: readonly Taint[];
  /** the folder for persistent volumes */
  readonly volumesFolder: string;
  readonly volumesId?: string;
  /** the unique names of the CSI volumes that are mounted, or about to be */
  readonly volumesInUse?: readonly string[];
  readonly capacity: Readonly<Record<string, string>>;
  /** the resources that pods may request */
  readonly allocatable: Readonly<Record<string, string>>;
  /** the pressure conditions that are True, such as `MemoryPressure` */
  readonly pressures: ReadonlySet<string>;
  readonly machine: Machine;
  /** the runtime's name and version, such as `containerd://1.6.20` */
  readonly runtimeVersion: string;
  readonly features?: RuntimeFeatures;
  readonly images: readonly ContainerImage[];
  /** why pods cannot run now; undefined if they can */
  readonly notReady: string | undefined;
  /** why the node fell back to simulated pods, if the user did not choose them */
  readonly simulationNote?: string;
  /** the features that real containers lack on this machine, one sentence for each */
  readonly limitations?: readonly string[];
  readonly nowMs: number;
}
