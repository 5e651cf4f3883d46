import type { Node, NodeAddress, NodeCondition, NodeSpec, NodeStatus } from '../../../api/types/core-v1.ts';
import { rfc3339 } from '../../../base/clock.ts';
import { familyItems } from '../../../base/net/ip-block.ts';
import { isOfSimulatedRuntime } from '../../../api/extensions/simulated-runtime.ts';
import {
  blockVolumesAnnotation,
  volumesFolderAnnotation,
  volumesIdAnnotation,
} from '../../../api/volumes/local-volumes.ts';
import type { Machine } from './machine.ts';
import { noteConditions } from './node-notes.ts';
import type { NodeInput } from './node-input.ts';

export const kubeletVersion = 'v1.37.0+kuorum';

/** Returns `podCIDR` and `podCIDRs` for a node's `spec`. */
export const cidrsOf = (podCidr = ''): Pick<NodeSpec, 'podCIDR' | 'podCIDRs'> => {
  const podCIDRs = familyItems(podCidr);
  return podCIDRs.length === 0 ? {} : { podCIDR: podCIDRs[0], podCIDRs };
};

/** Returns the machine's resources, with the overrides in `given`. */
export const capacityOf = (machine: Machine, given: Readonly<Record<string, string>> = {}): Record<string, string> => ({
  cpu: String(machine.cpus),
  memory: `${Math.floor(machine.memoryBytes / 1024)}Ki`,
  'ephemeral-storage': `${Math.floor(machine.diskBytes / 1024)}Ki`,
  'hugepages-1Gi': '0',
  'hugepages-2Mi': '0',
  pods: '110',
  ...given,
});

interface Pressure {
  readonly type: string;
  readonly no: readonly [reason: string, message: string];
  readonly yes: readonly [reason: string, message: string];
}

const pressureTypes: readonly Pressure[] = [
  {
    type: 'MemoryPressure',
    no: ['KubeletHasSufficientMemory', 'kubelet has sufficient memory available'],
    yes: ['KubeletHasInsufficientMemory', 'kubelet has insufficient memory available'],
  },
  {
    type: 'DiskPressure',
    no: ['KubeletHasNoDiskPressure', 'kubelet has no disk pressure'],
    yes: ['KubeletHasDiskPressure', 'kubelet has disk pressure'],
  },
  {
    type: 'PIDPressure',
    no: ['KubeletHasSufficientPID', 'kubelet has sufficient PID available'],
    yes: ['KubeletHasInsufficientPID', 'kubelet has insufficient PID available'],
  },
];

function pressureConditions({ pressures }: NodeInput): NodeCondition[] {
  return pressureTypes.map(({ type, no, yes }) => {
    const isThere = pressures.has(type);
    const [reason, message] = isThere ? yes : no;
    return { type, status: isThere ? 'True' : 'False', reason, message };
  });
}

function conditionsOf(input: NodeInput, before: readonly NodeCondition[]): NodeCondition[] {
  const { notReady, nowMs } = input;
  const ready: NodeCondition =
    notReady === undefined
      ? { type: 'Ready', status: 'True', reason: 'KubeletReady', message: 'kubelet is posting ready status' }
      : { type: 'Ready', status: 'False', reason: 'KubeletNotReady', message: notReady };
  const ours = [...pressureConditions(input), ready, ...noteConditions(input, before)].map(
    (condition): NodeCondition => {
      const old = before.find(({ type }) => type === condition.type);
      const since = old?.status === condition.status ? old.lastTransitionTime : undefined;
      const now = rfc3339(nowMs);
      return { ...condition, lastHeartbeatTime: now, lastTransitionTime: since ?? now };
    },
  );
  return [...before.filter(({ type }) => !ours.some((condition) => condition.type === type)), ...ours];
}

/** Schedulers place pods that need one of these features only on nodes that declare it. */
const declaredFeatures = ['RestartAllContainersOnContainerExits'];

/** True for resources such as `example.com/dongle`, which administrators add to a node's capacity. */
export const isExtended = (name: string): boolean => name.includes('/');

const extendedIn = (resources: NodeStatus['capacity'] = {}): [string, string][] =>
  Object.entries(resources).filter(([name]) => isExtended(name));

export function nodeStatus(input: NodeInput, before: NodeStatus = {}): NodeStatus {
  const { machine, ips, port = 0, name, capacity, runtimeVersion } = input;
  const addresses: NodeAddress[] = [
    ...ips.map((address) => ({ type: 'InternalIP', address })),
    { type: 'Hostname', address: name },
  ];
  // keep the address types that a cloud provider sets, such as ExternalIP
  const given = (before.addresses ?? []).filter(({ type }) => !addresses.some((own) => own.type === type));
  return {
    capacity: { ...capacity },
    allocatable: { ...Object.fromEntries(extendedIn(before.capacity)), ...input.allocatable },
    conditions: conditionsOf(input, before.conditions ?? []),
    addresses: [...addresses, ...given],
    ...(port > 0 && { daemonEndpoints: { kubeletEndpoint: { Port: port } } }),
    images: [...input.images],
    volumesInUse: [...(input.volumesInUse ?? [])],
    declaredFeatures: [...declaredFeatures],
    ...(input.features && {
      features: { supplementalGroupsPolicy: input.features.supplementalGroupsPolicy },
      runtimeHandlers: [...input.features.handlers].map(([name, features]) => ({ name, features })),
    }),
    nodeInfo: {
      machineID: machine.machineId,
      systemUUID: machine.machineId,
      bootID: machine.bootId,
      kernelVersion: machine.kernelVersion,
      osImage: machine.osImage,
      containerRuntimeVersion: runtimeVersion,
      kubeletVersion,
      kubeProxyVersion: '',
      operatingSystem: machine.operatingSystem,
      architecture: machine.architecture,
    },
  };
}

export const addressTexts = ({ addresses = [] }: NodeStatus): string[] =>
  addresses.map(({ type, address }) => `${type} ${address}`).toSorted();

const hasUniqueTypes = ({ addresses = [] }: NodeStatus): boolean =>
  new Set(addresses.map(({ type }) => type)).size === addresses.length;

/**
 * Returns a strategic merge patch. Such a patch merges addresses by type, so it must replace the whole list if the
 * old or the new list repeats a type. That could remove an address that a cloud provider has just added, so the list is
 * replaced only if it has changed.
 */
export function nodeStatusPatch(wanted: NodeStatus, before: NodeStatus = {}): object {
  // null removes an extended resource from `allocatable` once it is no longer in `capacity`
  const removed = Object.fromEntries(extendedIn(before.allocatable).map(([name]) => [name, null]));
  const status = { ...wanted, ...(wanted.allocatable && { allocatable: { ...removed, ...wanted.allocatable } }) };
  // omit other components' conditions: `nodeStatus` copied them from `before`, so they may be outdated
  status.conditions &&= status.conditions.filter((condition) => !before.conditions?.includes(condition));
  const { addresses = [], ...others } = status;
  if (addressTexts(wanted).join() === addressTexts(before).join()) return { status: others };
  if (hasUniqueTypes(wanted) && hasUniqueTypes(before)) return { status };
  return { status: { ...others, addresses: [...addresses, { $patch: 'replace' }] } };
}

/** Returns the labels that describe the node. They override user-defined labels with the same keys. */
export const nodeLabels = ({ name, labels, machine }: NodeInput): Record<string, string> => ({
  ...labels,
  'kubernetes.io/hostname': name,
  'kubernetes.io/os': machine.operatingSystem,
  'kubernetes.io/arch': machine.architecture,
  'beta.kubernetes.io/os': machine.operatingSystem,
  'beta.kubernetes.io/arch': machine.architecture,
});

export const nodeAnnotations = ({
  volumesFolder,
  volumesId,
  machine,
  runtimeVersion,
}: NodeInput): Record<string, string> => ({
  'volumes.kubernetes.io/controller-managed-attach-detach': 'true',
  [volumesFolderAnnotation]: volumesFolder,
  ...(volumesId !== undefined && { [volumesIdAnnotation]: volumesId }),
  [blockVolumesAnnotation]: String(machine.hasLoopDevices || isOfSimulatedRuntime(runtimeVersion)),
});

const cloudTaint = { key: 'node.cloudprovider.kubernetes.io/uninitialized', value: 'true', effect: 'NoSchedule' };

function taintsOf({ taints = [], waitsForCloud }: NodeInput): Pick<NodeSpec, 'taints'> {
  const all = waitsForCloud ? [...taints, cloudTaint] : [...taints];
  return all.length === 0 ? {} : { taints: all };
}

export const nodeObject = (input: NodeInput): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: {
    name: input.name,
    labels: nodeLabels(input),
    annotations: nodeAnnotations(input),
  },
  spec: {
    ...cidrsOf(input.podCidr),
    ...taintsOf(input),
  },
  status: nodeStatus(input),
});
