import { age, nameOf, none, orNone, unknown } from '../../columns/cell-text.ts';
import { conditionOf } from '../../meta/conditions.ts';
import { forbidden, internal, invalid, type FieldError } from '../../meta/field-error.ts';
import { fieldOr, fieldPaths } from '../../meta/fields.ts';
import { ipFamily, validateCidr } from '../../meta/ip.ts';
import { nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import type { Node, NodeSpec, NodeStatus } from '../../types/core-v1.ts';
import { each, unique } from '../../validation/field-checks.ts';
import { validateQuantityValue } from '../../validation/resources.ts';
import { validateTaints } from '../../validation/scheduling.ts';
import { kind } from '../kind.ts';

function validateStatusResources(node: Node): FieldError[] {
  return (['capacity', 'allocatable'] as const).flatMap((key) =>
    Object.entries(node.status?.[key] ?? {}).flatMap(([name, value]) =>
      validateQuantityValue(name, value, `status.${key}.${name}`),
    ),
  );
}

const validateNode = (node: Node): FieldError[] => [
  ...validateObjectMeta(node.metadata, false, nameIsDnsSubdomain),
  // like kube-apiserver, report taint errors under `metadata`, although taints are in `spec`
  ...validateTaints(node.spec?.taints, 'metadata.taints'),
  ...validateStatusResources(node),
  ...validatePodCidrs(node.spec?.podCIDRs ?? []),
];

function validatePodCidrs(cidrs: readonly string[]): FieldError[] {
  const at = 'spec.podCIDRs';
  const errors = each(cidrs, at, (cidr, cidrAt) => validateCidr(cidr, cidrAt));
  const bad = cidrs.findIndex((cidr) => validateCidr(cidr, at).length > 0);
  if (cidrs.length > 1 && bad >= 0) {
    const why = `invalid CIDR[${bad}]: <nil> (invalid CIDR address: ${cidrs[bad] ?? ''})`;
    const detail = `invalid PodCIDRs. failed to check with dual stack with error:${why}`;
    errors.push(internal(at, detail));
  }
  const families = cidrs.map((cidr) => ipFamily(cidr.split('/')[0] as string));
  if (cidrs.length > 1 && (cidrs.length > 2 || families[0] === families[1])) {
    errors.push(invalid(at, cidrs, 'may specify no more than one CIDR for each IP family'));
  }
  return errors;
}

/** Validates updates of the node and of its `/status` subresource. */
function validateNodeUpdate(node: Node, old: Node): FieldError[] {
  const errors = validateStatusResources(node);
  const seen = new Set<string>();
  errors.push(
    ...each(node.status?.addresses, 'status.addresses', (address, at) =>
      unique(seen, at, `${address.type}/${address.address}`, address),
    ),
  );
  const before = old.spec?.podCIDRs ?? [];
  const now = node.spec?.podCIDRs ?? [];
  if (before.length === 0) errors.push(...validatePodCidrs(now));
  else if (before.length !== now.length || before.some((cidr, i) => cidr !== now[i])) {
    errors.push(forbidden('spec.podCIDRs', 'node updates may not change podCIDR except from "" to valid'));
  }
  if (old.spec?.providerID && old.spec.providerID !== node.spec?.providerID) {
    const how = node.spec?.providerID ? 'modified' : 'cleared';
    errors.push(invalid('spec.providerID', null, `field cannot be ${how} once set`));
  }
  return [...errors, ...validateTaints(node.spec?.taints, 'metadata.taints')];
}

const rolePrefix = 'node-role.kubernetes.io/';
const roleLabel = 'kubernetes.io/role';

function roles(node: Node): string {
  const found = new Set<string>();
  for (const [key, value] of Object.entries(node.metadata?.labels ?? {})) {
    if (key.startsWith(rolePrefix)) found.add(key.slice(rolePrefix.length));
    else if (key === roleLabel) found.add(value);
  }
  found.delete('');
  return orNone([...found].sort().join(','));
}

function status(node: Node): string {
  const ready = conditionOf(node, 'Ready');
  const text = ready === undefined ? 'Unknown' : ready.status === 'True' ? 'Ready' : 'NotReady';
  return node.spec?.unschedulable ? `${text},SchedulingDisabled` : text;
}

const address = (node: Node, type: string): string =>
  node.status?.addresses?.find((entry) => entry.type === type)?.address || none;

function nodeStatusDefaults(status: NodeStatus): void {
  if (status.allocatable === undefined && status.capacity !== undefined) status.allocatable = { ...status.capacity };
}

/** `podCIDR` is the first of `podCIDRs`; if they differ, `podCIDR` wins. */
function nodeSpecDefaults(spec: NodeSpec): void {
  if (spec.podCIDR && spec.podCIDRs?.[0] !== spec.podCIDR) spec.podCIDRs = [spec.podCIDR];
  if (spec.podCIDRs?.[0]) spec.podCIDR = spec.podCIDRs[0];
}

export const node = kind<Node>({
  group: '',
  version: 'v1',
  plural: 'nodes',
  subresourceActions: { proxy: 'proxyNode' },
  storage: 'minions',
  validate: validateNode,
  validateUpdate: validateNodeUpdate,
  validateStatusUpdate: validateNodeUpdate,
  partDefaults: { NodeSpec: nodeSpecDefaults, NodeStatus: nodeStatusDefaults },
  columns: {
    cells: (node, nowMs) => {
      const info = node.status?.nodeInfo;
      return [
        nameOf(node),
        status(node),
        roles(node),
        age(node, nowMs),
        info?.kubeletVersion ?? '',
        address(node, 'InternalIP'),
        address(node, 'ExternalIP'),
        info?.osImage || unknown,
        (info?.kernelVersion || unknown) + (info?.architecture ? ` (${info.architecture})` : ''),
        info?.containerRuntimeVersion || unknown,
      ];
    },
    texts: {
      Status: 'The status of the node',
      Roles: 'The roles of the node',
      Version: ['core.v1.NodeSystemInfo', 'kubeletVersion'],
      'Internal-IP': ['core.v1.NodeStatus', 'addresses'],
      'External-IP': ['core.v1.NodeStatus', 'addresses'],
      'OS-Image': ['core.v1.NodeSystemInfo', 'osImage'],
      'Kernel-Version': ['core.v1.NodeSystemInfo', 'kernelVersion'],
      'Container-Runtime': ['core.v1.NodeSystemInfo', 'containerRuntimeVersion'],
    },
  },
  fieldLabels: { ...fieldPaths('metadata.name'), 'spec.unschedulable': fieldOr('false', 'spec.unschedulable') },
});
