import { selectorText } from '../../api/columns/cell-text.ts';
import { exactJson } from '../../api/meta/large-integer.ts';
import { lookupTable } from '../../base/lookup-table.ts';
import type { Pod, ServiceStatus } from '../../api/types/core-v1.ts';
import type { IngressSpec } from '../../api/types/networking-v1.ts';
import { autoscalerFacts } from './autoscaler-facts.ts';
import { groupOf, type AnyObject } from '../../diagnosis/model/object.ts';
import type { ContainerView, Fact } from './object-view.ts';

const text = (value: unknown): string => {
  if (typeof value === 'string') return value;
  return value === undefined || value === null ? '' : exactJson(value);
};
const record = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
const pairs = (value: unknown): string =>
  Object.entries(record(value))
    .map(([key, each]) => `${key}=${text(each)}`)
    .join(', ');

interface Port {
  readonly port?: number;
  readonly targetPort?: number | string;
  readonly nodePort?: number;
  readonly protocol?: string;
}

const portText = ({ port, targetPort, nodePort }: Port): string =>
  `${port ?? ''}${targetPort === undefined || targetPort === port ? '' : ` → ${targetPort}`}${nodePort === undefined ? '' : `, NodePort ${nodePort}`}`;

const imagesOf = (podSpec: unknown): string =>
  ((record(podSpec)['containers'] ?? []) as readonly { image?: string }[]).map(({ image }) => image ?? '').join(', ');

const balancerText = (status: object): string =>
  ((status as ServiceStatus).loadBalancer?.ingress ?? []).map(({ ip, hostname }) => ip ?? hostname).join(', ');

type Facts = (object: AnyObject) => readonly (readonly [string, string] | Fact)[];

const podFacts: Facts = ({ spec = {}, status = {}, metadata }) => {
  const node = text(spec['nodeName']);
  return [
    { label: 'Node', text: node, link: { kind: 'nodes', namespace: '', name: node } },
    ['Address', text(status['podIP'])],
    {
      label: 'Account',
      text: text(spec['serviceAccountName']),
      link: { kind: 'serviceaccounts', namespace: metadata?.namespace ?? '', name: text(spec['serviceAccountName']) },
    },
    ['Quality of service', text(status['qosClass'])],
  ];
};

const workloadFacts: Facts = ({ spec = {} }) => [
  ['Images', imagesOf(record(spec['template'])['spec'])],
  ['Selects', selectorText(record(spec['selector']), '')],
  ['Updates', text(record(spec['strategy'] ?? spec['updateStrategy'])['type'])],
];

const facts = lookupTable<Facts>({
  '/Pod': podFacts,
  'apps/Deployment': workloadFacts,
  'apps/StatefulSet': workloadFacts,
  'apps/DaemonSet': workloadFacts,
  'apps/ReplicaSet': workloadFacts,
  '/Service': ({ spec = {}, status = {} }) => [
    ['Type', text(spec['type'])],
    ['Address', text(spec['clusterIP'])],
    ['Ports', ((spec['ports'] ?? []) as readonly Port[]).map(portText).join('; ')],
    ['Selects', pairs(spec['selector'])],
    ['External address', text(spec['externalName']) || balancerText(status)],
  ],
  'networking.k8s.io/Ingress': ({ spec = {}, status = {} }) => [
    ['Class', text(spec['ingressClassName'])],
    ['Address', balancerText(status)],
    [
      'TLS',
      ((spec as IngressSpec).tls ?? [])
        .map(
          ({ hosts, secretName }) => `${hosts?.join(', ') ?? 'all hosts'}: ${secretName ?? 'the default certificate'}`,
        )
        .join('; '),
    ],
  ],
  '/Node': ({ spec = {}, status = {} }) => [
    ['Version', text(record(status['nodeInfo'])['kubeletVersion'])],
    ['Runtime', text(record(status['nodeInfo'])['containerRuntimeVersion'])],
    ['Allocatable', pairs(status['allocatable'])],
    [
      'Taints',
      ((spec['taints'] ?? []) as readonly Record<string, string>[])
        .map((taint) => `${taint['key']}:${taint['effect']}`)
        .join(', '),
    ],
  ],
  'autoscaling/HorizontalPodAutoscaler': autoscalerFacts,
  'batch/CronJob': ({ spec = {}, status = {} }) => [
    ['Runs', text(spec['schedule'])],
    ['Last run', text(status['lastScheduleTime'])],
  ],
  '/PersistentVolumeClaim': ({ spec = {}, status = {} }) => [
    ['Class', text(spec['storageClassName'])],
    ['Size', text(record(status['capacity'] ?? record(spec['resources'])['requests'])['storage'])],
    {
      label: 'Volume',
      text: text(spec['volumeName']),
      link: { kind: 'persistentvolumes', namespace: '', name: text(spec['volumeName']) },
    },
  ],
});

/** Returns the most important facts about an object, which depend on its kind. */
export function factsOf(object: AnyObject): readonly Fact[] {
  const found = facts[`${groupOf(object)}/${object.kind}`]?.(object) ?? [];
  return found
    .map((fact) => ('label' in fact ? fact : { label: fact[0], text: fact[1] }))
    .filter((fact) => fact.text !== '');
}

export function containersOf(object: AnyObject): readonly ContainerView[] {
  if (object.kind !== 'Pod' || groupOf(object) !== '') return [];
  const { spec, status } = object as Pod;
  const sections = [
    [spec?.initContainers, status?.initContainerStatuses, true],
    [spec?.containers, status?.containerStatuses, false],
  ] as const;
  return sections.flatMap(([containers = [], statuses, isInit]) =>
    containers.map(({ name, image = '' }) => {
      const own = statuses?.find((each) => each.name === name);
      const { waiting, terminated, running } = own?.state ?? {};
      const state = waiting?.reason ?? terminated?.reason ?? (running === undefined ? 'Waiting' : 'Running');
      return { name, image, state, isReady: own?.ready === true, restarts: own?.restartCount ?? 0, isInit };
    }),
  );
}
