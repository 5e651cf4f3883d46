import type {
  Container,
  PersistentVolumeClaim,
  Pod,
  PodStatus,
  ResourceRequirements,
  Volume,
} from '../../api/types/core-v1.ts';
import type { ResourceClaim } from '../../api/types/resource-v1.ts';
import type { Dice } from './dice.ts';
import { ownerKinds } from './owners.ts';
import { profileNames } from './configuration.ts';
import { namespaceNames, randomAffinity, randomSpread, randomToleration } from './random-terms.ts';

function resourcesOf(dice: Dice): ResourceRequirements {
  const requests: Record<string, string> = {};
  const limits: Record<string, string> = {};
  if (dice.chance(0.7)) requests['cpu'] = dice.of('100m', '500m', '900m', '0.25');
  if (dice.chance(0.7)) requests['memory'] = dice.of('64Mi', '500M', '1Gi');
  if (dice.chance(0.1)) requests['ephemeral-storage'] = dice.of('1Gi', '6Gi');
  if (dice.chance(0.1)) requests['example.com/gpu'] = limits['example.com/gpu'] = dice.of('0', '1', '2');
  if (dice.chance(0.05)) {
    const name = dice.of('example.com/accelerator', 'deviceclass.resource.kubernetes.io/gpu');
    requests[name] = limits[name] = dice.of('1', '2');
  }
  if (dice.chance(0.05)) {
    requests['cpu'] = '100m';
    requests['hugepages-2Mi'] = limits['hugepages-2Mi'] = '32Mi';
  }
  return { requests, limits };
}

function containerOf(dice: Dice, name: string, ports: boolean): Container {
  return {
    name,
    image: 'web:1',
    resources: resourcesOf(dice),
    ports: dice.maybe(ports ? 0.25 : 0, () => [
      {
        containerPort: 80,
        hostPort: dice.of(8080, 8081),
        hostIP: dice.of(undefined, '0.0.0.0', '10.0.0.1', '10.0.0.2'),
        protocol: dice.of('TCP', 'TCP', 'UDP'),
      },
    ]),
  };
}

function inlineVolume(dice: Dice, name: string): Volume {
  const readOnly = dice.chance(0.5);
  const image = { image: 'i1', pool: 'p', readOnly };
  return dice.of<Volume>(
    { name, emptyDir: {} },
    { name, gcePersistentDisk: { pdName: 'd1', readOnly } },
    { name, awsElasticBlockStore: { volumeID: 'v1', readOnly } },
    { name, iscsi: { targetPortal: '10.0.0.9', iqn: 'iqn.2001-04.com.example:a', lun: dice.below(2), readOnly } },
    { name, rbd: { monitors: dice.of(['m1', 'm2'], ['m2', 'm3'], ['m4']), ...image } },
  );
}

const volumesOf = (dice: Dice, namespace: string, claims: readonly PersistentVolumeClaim[]): Volume[] => {
  const own = claims.filter(({ metadata }) => metadata?.namespace === namespace);
  const claimed = own
    .filter(() => dice.chance(0.4))
    .map(({ metadata }, i) => ({ name: `c${i}`, persistentVolumeClaim: { claimName: metadata?.name ?? '' } }));
  const missing = dice.maybe(0.02, () => [{ name: 'm', persistentVolumeClaim: { claimName: 'missing' } }]) ?? [];
  return [...claimed, ...missing, ...dice.some(1, () => inlineVolume(dice, 'inline'))];
};

export interface RandomPodOptions {
  readonly hosts: readonly string[];
  readonly claims: readonly PersistentVolumeClaim[];
  readonly deviceClaims: readonly ResourceClaim[];
  /** set for a pod that is already bound to this node */
  readonly nodeName?: string;
  /** true to leave out host ports, because they could conflict with those of another pod on the node */
  readonly withoutPorts?: boolean;
}

/** Returns a random status for a bound pod: usually none, sometimes that of a finished pod or of a pending resize. */
const placedStatus = (dice: Dice): PodStatus | undefined =>
  dice.of<PodStatus | undefined>(
    undefined,
    undefined,
    undefined,
    undefined,
    { phase: dice.of('Succeeded', 'Failed') },
    {
      containerStatuses: [
        {
          name: 'a',
          image: 'web:1',
          imageID: 'web',
          ready: true,
          restartCount: 0,
          allocatedResources: dice.maybe(0.5, () => ({ cpu: dice.of('100m', '1500m'), memory: '700M' })),
          resources: { requests: { cpu: dice.of('100m', '2'), memory: dice.of('64Mi', '2Gi') } },
        },
      ],
    },
  );

export function randomPod(
  dice: Dice,
  name: string,
  { hosts, claims, deviceClaims, nodeName, withoutPorts }: RandomPodOptions,
): Pod {
  const namespace = dice.of(...namespaceNames);
  const labels: Record<string, string> = {};
  for (const key of ['app', 'tier', 'rev']) if (dice.chance(0.8)) labels[key] = dice.of('a', 'b');
  const sidecar = dice.chance(0.5);
  const devices = deviceClaims.filter(({ metadata }) => metadata?.namespace === namespace && dice.chance(0.5));
  const wantsDevices = nodeName === undefined && dice.chance(0.2);
  const ownerReferences = dice.maybe(0.3, () => {
    const [apiVersion, kind] = dice.of(...ownerKinds);
    return [{ apiVersion, kind, name: 'own', uid: 'own', controller: true }];
  });
  return {
    metadata: { name, namespace, labels, ownerReferences },
    spec: {
      nodeName,
      schedulerName: dice.of(...profileNames),
      containers: [containerOf(dice, 'a', !withoutPorts), ...dice.some(1, () => containerOf(dice, 'b', false))],
      initContainers: dice.maybe(0.2, () => [
        { ...containerOf(dice, 'i', sidecar && !withoutPorts), ...(sidecar && { restartPolicy: 'Always' }) },
        containerOf(dice, 'j', false),
      ]),
      resources: dice.maybe(0.1, () => ({ requests: { cpu: '3', memory: '4Gi' } })),
      overhead: dice.maybe(0.1, () => ({ cpu: '200m', memory: '100Mi' })),
      nodeSelector: dice.maybe(0.1, (): Record<string, string> => ({ disk: dice.of('ssd', 'hdd') })),
      affinity: randomAffinity(dice, hosts, nodeName === undefined ? 0.15 : 0.1),
      topologySpreadConstraints: dice.maybe(0.25, () => randomSpread(dice)),
      tolerations: dice.maybe(0.4, () => [randomToleration(dice)]),
      volumes: dice.maybe(0.4, () => volumesOf(dice, namespace, claims)),
      resourceClaims: wantsDevices
        ? devices.map(({ metadata }, i) => ({ name: `d${i}`, resourceClaimName: metadata?.name }))
        : undefined,
      terminationGracePeriodSeconds: 1000,
    },
    ...(nodeName !== undefined && { status: placedStatus(dice) }),
  };
}
