import { isReservedFor } from '../../../api/pods/pod-resource-claims.ts';
import { nodeMatchesSelector } from '../../../api/pods/node-selection.ts';
import type { Node, Pod } from '../../../api/types/core-v1.ts';
import type { AllocationResult, DeviceClass, ResourceClaim } from '../../../api/types/resource-v1.ts';
import { keyOf } from '../../../client/types.ts';
import { amountOf, type Amounts } from '../../../api/pods/pod-resources.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { bindingState } from './binding-conditions.ts';
import type { ClusterDevices } from './cluster-devices.ts';
import type { DeviceAllocator } from './device-allocator.ts';
import { extendedClaim, extendedNeeds, type ExtendedNeeds } from './extended-resources.ts';

/** Devices that a pod gets on a node. */
export interface DeviceGrant {
  /** new allocations, by claim */
  readonly allocations: readonly { readonly claim: ResourceClaim; readonly allocation: AllocationResult }[];
  /** which of the pod's extended resources these devices provide; this is recorded in the pod's status */
  readonly extended: ExtendedNeeds | undefined;
}

/** A pod's demand for devices. */
export interface PodDevices {
  readonly pod: Pod;
  /** a reason that rules out all nodes */
  readonly refusal?: string;
  readonly allocated: readonly ResourceClaim[];
  readonly open: readonly ResourceClaim[];
  /** extended resources that DRA devices can provide, each with its device class */
  readonly extended: ReadonlyMap<string, DeviceClass>;
  /** extended resources that only device plugins provide */
  readonly pluginsOnly: readonly string[];
  /** an extended-resource claim left over from an earlier scheduling attempt. It must be deleted first */
  readonly left?: ResourceClaim;
  readonly allocator?: DeviceAllocator;
}

/** how many pods can share a claim */
const consumersMax = 256;

/** Returns why the pod cannot use the claim on any node; undefined if there is no such reason. */
function refusalOf(claim: ResourceClaim, pod: Pod, devices: ClusterDevices): string | undefined {
  const { spec, status } = claim;
  if (status?.allocation) {
    const { reservedFor = [] } = status;
    return reservedFor.length >= consumersMax && !isReservedFor(claim, pod) ? 'resourceclaim in use' : undefined;
  }
  if (devices.assumedFor(claim)) return `resource claim ${keyOf(claim)} is in the process of being allocated`;
  for (const { name, exactly, firstAvailable = [] } of spec?.devices?.requests ?? []) {
    const asked = exactly
      ? [{ ...exactly, name }]
      : firstAvailable.map((each) => ({ ...each, name: `${name}/${each.name}` }));
    const absent = asked.find(({ deviceClassName }) => devices.classNamed(deviceClassName) === undefined);
    if (absent) return `request ${absent.name}: device class ${absent.deviceClassName} does not exist`;
  }
  return undefined;
}

/** Returns undefined for pods that need no devices. */
export function podDevices(pod: Pod, requests: Amounts, devices: ClusterDevices): PodDevices | undefined {
  const extended = new Map<string, DeviceClass>();
  const pluginsOnly: string[] = [];
  for (const name in requests) {
    // only the names of extended resources have a domain prefix, such as `example.com/`
    if (!name.includes('/') || !requests[name]) continue;
    const provider = devices.providerOf(name);
    if (provider) extended.set(name, provider);
    else pluginsOnly.push(name);
  }
  if (!pod.spec?.resourceClaims?.length && extended.size === 0) return undefined;
  const none = { pod, allocated: [], open: [], extended, pluginsOnly };
  try {
    const claims = devices.claimsOf(pod);
    const left = extended.size > 0 ? devices.leftClaimOf(pod) : undefined;
    if (left) return { ...none, left, refusal: 'cannot schedule extended resource claim' };
    const allocated = claims.filter(({ status }) => status?.allocation !== undefined);
    const open = claims.filter(({ status }) => status?.allocation === undefined);
    for (const claim of claims) {
      const refusal = refusalOf(claim, pod, devices);
      if (refusal !== undefined) return { ...none, refusal };
    }
    const allocator = open.length > 0 || extended.size > 0 ? devices.allocator() : undefined;
    return { pod, allocated, open, extended, pluginsOnly, allocator };
  } catch (error) {
    return { ...none, refusal: messageOf(error) };
  }
}

/** Returns the allocated claims whose devices are not available on this node, or whose binding has failed. */
export const unavailableOn = (
  node: Node,
  { allocated }: PodDevices,
  nowMs: number,
  boundMs?: number,
): ResourceClaim[] =>
  allocated.filter((claim) => {
    const selector = claim.status?.allocation?.nodeSelector;
    return (selector && !nodeMatchesSelector(node, selector)) || bindingState(claim, nowMs, boundMs) === 'failed';
  });

/** Finds devices for the pod on the node, or returns why that is impossible. Throws if a claim is invalid. */
export function devicesOn(
  node: Node,
  { pod, open, extended, pluginsOnly, allocator }: PodDevices,
): DeviceGrant | string {
  const has = (name: string): boolean => node.status?.allocatable?.[name] !== undefined;
  if (extended.size > 0 && !pluginsOnly.every(has)) return 'cannot fit resource';
  // if a device plugin provides the resource on this node, it takes precedence over devices from claims
  const provided = [...extended].filter(([name]) => amountOf(name, node.status?.allocatable?.[name] ?? '0') === 0);
  const needs = provided.length === 0 ? undefined : extendedNeeds(pod, new Map(provided));
  const claims = needs ? [...open, extendedClaim(pod, needs)] : open;
  if (claims.length === 0 || allocator === undefined) return { allocations: [], extended: undefined };
  const found = allocator.allocate(node, claims);
  if (typeof found === 'string') return found;
  return { allocations: claims.map((claim, i) => ({ claim, allocation: found[i]! })), extended: needs };
}
