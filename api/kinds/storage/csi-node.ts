import { age, nameOf } from '../../columns/cell-text.ts';
import { invalid, required, type FieldError } from '../../meta/field-error.ts';
import { keepMetadata } from '../../meta/keep-metadata.ts';
import { byteLength, nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateImmutable, validateNonnegative, validateObjectMeta } from '../../meta/object-meta.ts';
import type { CSINode, CSINodeDriver } from '../../types/storage-v1.ts';
import { csiDriverName } from '../../validation/csi-driver-name.ts';
import { each, qualifiedName, requiredText, unique } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';

const nodeIdBytesMax = 256;

function validateTopologyKeys(keys: readonly string[] | undefined, at: string): FieldError[] {
  const seen = new Set<string>();
  return (keys ?? []).flatMap((key) => [...requiredText(at, key), ...unique(seen, at, key), ...qualifiedName(at, key)]);
}

function validateNodeDrivers({ spec }: CSINode): FieldError[] {
  const names = new Set<string>();
  return each(spec?.drivers, 'spec.drivers', ({ name, nodeID, allocatable, topologyKeys }, at) => {
    const errors = csiDriverName(`${at}.name`, name);
    if (!nodeID) errors.push(required(`${at}.nodeID`));
    if (byteLength(nodeID ?? '') > nodeIdBytesMax) {
      errors.push(invalid(`${at}.nodeID`, nodeID, `must be ${nodeIdBytesMax} characters or less`));
    }
    errors.push(...validateNonnegative(allocatable?.count, `${at}.allocatable.count`));
    return [...errors, ...unique(names, `${at}.name`, name), ...validateTopologyKeys(topologyKeys, at)];
  });
}

const validateNode = (node: CSINode): FieldError[] => [
  ...validateObjectMeta(node.metadata, false, nameIsDnsSubdomain),
  ...validateNodeDrivers(node),
];

const apartFromLimits = (driver: CSINodeDriver): object => ({ ...driver, allocatable: undefined });

/** An update may add and remove drivers, and change their volume limits. */
function validateNodeUpdate(node: CSINode, old: CSINode): FieldError[] {
  const drivers = Map.groupBy(node.spec?.drivers ?? [], ({ name }) => name);
  const changes = (old.spec?.drivers ?? []).flatMap((before) =>
    (drivers.get(before.name) ?? []).flatMap((driver) =>
      validateImmutable(apartFromLimits(driver), apartFromLimits(before), 'spec.drivers'),
    ),
  );
  return [...validateNode(node), ...changes];
}

export const csiNode = kind<CSINode>({
  group: 'storage.k8s.io',
  version: 'v1',
  plural: 'csinodes',
  unconditionalUpdate: false,
  returnsDeleted: true,
  validate: validateNode,
  validateUpdate: validateNodeUpdate,
  prepareForCreate(object) {
    object.status = {};
  },
  // the storage health feature is off in Kubernetes 1.37, so the status cannot change
  prepareForStatusUpdate(object, old) {
    keepMetadata(object, old);
    object.status = old.status ?? {};
  },
  resetFields: { status: ['metadata', 'spec'] },
  columns: {
    cells: (object, nowMs) => [nameOf(object), object.spec?.drivers?.length ?? 0, age(object, nowMs)],
    texts: {
      Drivers: 'Drivers indicates the number of CSI drivers registered on the node',
    },
  },
});
