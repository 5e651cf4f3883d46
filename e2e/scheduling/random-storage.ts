import type { PersistentVolume, PersistentVolumeClaim } from '../../api/types/core-v1.ts';
import type { CSINode, CSIStorageCapacity, VolumeAttachment } from '../../api/types/storage-v1.ts';
import { bindCompleted, selectedNode } from '../../api/volumes/binding.ts';
import type { Dice } from './dice.ts';
import { betaZoneLabel, regionLabel, zoneLabel, zones } from './random-nodes.ts';
import { namespaceNames, nodeTerm } from './random-terms.ts';

export const drivers = ['plain.example.com', 'counted.example.com', 'strict.example.com'] as const;
/** the storage classes with volumeBindingMode WaitForFirstConsumer */
const waitingClasses = ['static', 'plain', 'zoned', 'counted', 'strict'] as const;

/** The StorageClasses, which are the same in all test clusters. */
export const storageClasses = [
  { name: 'static', provisioner: 'kubernetes.io/no-provisioner' },
  { name: 'plain', provisioner: 'plain.example.com' },
  {
    name: 'zoned',
    provisioner: 'plain.example.com',
    allowedTopologies: [{ matchLabelExpressions: [{ key: zoneLabel, values: ['z1', 'z2'] }] }],
  },
  { name: 'counted', provisioner: 'counted.example.com' },
  { name: 'strict', provisioner: 'strict.example.com' },
  { name: 'early', provisioner: 'plain.example.com', volumeBindingMode: 'Immediate' },
].map(({ name, ...rest }) => ({ metadata: { name }, volumeBindingMode: 'WaitForFirstConsumer', ...rest }));

export const csiDrivers = [
  { metadata: { name: 'counted.example.com' }, spec: { storageCapacity: true } },
  { metadata: { name: 'strict.example.com' }, spec: { preventPodSchedulingIfMissing: true } },
];

function volumeOf(dice: Dice, name: string, hosts: readonly string[]): PersistentVolume {
  const labels: Record<string, string> = {};
  if (dice.chance(0.3)) labels[dice.of(zoneLabel, zoneLabel, betaZoneLabel)] = dice.of(...zones, 'z1__z2');
  if (dice.chance(0.1)) labels[regionLabel] = dice.of('north', 'south');
  return {
    metadata: { name, labels },
    spec: {
      capacity: { storage: dice.of('1Gi', '5Gi') },
      accessModes: ['ReadWriteOnce'],
      storageClassName: dice.of(...waitingClasses),
      csi: { driver: dice.of(...drivers), volumeHandle: dice.of(name, 'shared') },
      nodeAffinity: dice.maybe(0.4, () => ({
        required: { nodeSelectorTerms: [{ matchExpressions: nodeTerm(dice, hosts).matchExpressions ?? [] }] },
      })),
    },
    status: { phase: 'Available' },
  };
}

function claimOf(dice: Dice, name: string, hosts: readonly string[]): PersistentVolumeClaim {
  const annotations: Record<string, string> = {};
  if (dice.chance(0.1)) annotations[selectedNode] = dice.of(...hosts);
  return {
    metadata: { name, namespace: dice.of(...namespaceNames), annotations },
    spec: {
      accessModes: [dice.of('ReadWriteOnce', 'ReadWriteOnce', 'ReadWriteOncePod')],
      resources: { requests: { storage: dice.of('1Gi', '2Gi', '5Gi') } },
      storageClassName: dice.chance(0.05) ? dice.of('early', '', 'missing') : dice.of(...waitingClasses),
    },
    status: { phase: 'Pending' },
  };
}

export interface RandomStorage {
  readonly volumes: readonly PersistentVolume[];
  readonly claims: readonly PersistentVolumeClaim[];
  readonly csiNodes: readonly CSINode[];
  readonly capacities: readonly CSIStorageCapacity[];
  readonly attachments: readonly VolumeAttachment[];
}

/** Makes random storage objects. `id` is part of their names, so that no two test clusters share a name. */
export function randomStorage(dice: Dice, id: string, hosts: readonly string[]): RandomStorage {
  const volumes = Array.from({ length: 5 }, (_, i) => volumeOf(dice, `pv${i}-${id}`, hosts));
  const claims = Array.from({ length: 8 }, (_, i) => claimOf(dice, `c${i}-${id}`, hosts));
  for (const [i, claim] of claims.entries()) {
    const { metadata = {}, spec = {} } = claim;
    if (i > 3 || dice.chance(0.2)) continue;
    const volume = volumes[i]!;
    volume.spec!.claimRef = { name: metadata.name, namespace: metadata.namespace };
    spec.storageClassName = volume.spec!.storageClassName;
    // some volumes are reserved, but not bound yet
    if (dice.chance(0.2)) continue;
    spec.volumeName = dice.chance(0.03) ? 'missing' : volume.metadata!.name;
    if (dice.chance(0.95)) metadata.annotations = { [bindCompleted]: 'yes' };
    claim.status = { phase: dice.chance(0.05) ? 'Lost' : 'Bound' };
    volume.status = { phase: 'Bound' };
  }
  const csiNodes = hosts
    .filter(() => dice.chance(0.7))
    .map((name) => ({
      metadata: { name },
      spec: {
        drivers: drivers
          .filter(() => dice.chance(0.7))
          .map((driver) => ({
            name: driver,
            nodeID: name,
            allocatable: dice.maybe(0.7, () => ({ count: 1 + dice.below(2) })),
          })),
      },
    }));
  const capacities = dice.some(3, (i) => ({
    metadata: { name: `capacity${i}-${id}`, namespace: dice.of(...namespaceNames) },
    storageClassName: 'counted',
    nodeTopology: dice.maybe(0.9, () => dice.of({}, { matchLabels: { [zoneLabel]: dice.of(...zones) } })),
    capacity: dice.maybe(0.9, () => dice.of('1Gi', '3Gi', '10Gi')),
    maximumVolumeSize: dice.maybe(0.3, () => '2Gi'),
  }));
  const attachments = dice.some(3, (i) => ({
    metadata: { name: `attachment${i}-${id}` },
    spec: {
      attacher: dice.of(...drivers),
      nodeName: dice.of(...hosts),
      source: { persistentVolumeName: dice.of(...volumes).metadata!.name },
    },
  }));
  return { volumes, claims, csiNodes, capacities, attachments };
}
