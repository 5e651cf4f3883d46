import { computed, signal } from '@preact/signals';
import type { KindInfo } from '../../diagnosis/model/kinds.ts';
import type { Failure } from '../model/messages.ts';
import { ask, welcome } from './live.ts';
import { changeQuery, readRoute } from './route.ts';

/** The sections of the navigation, with the most used kinds first. All other kinds are listed after these. */
export const groups: readonly { readonly title: string; readonly kinds: Readonly<Record<string, string>> }[] = [
  {
    title: 'Workloads',
    kinds: {
      pods: 'Pod',
      'deployments.apps': 'Deployment',
      'statefulsets.apps': 'StatefulSet',
      'daemonsets.apps': 'DaemonSet',
      'jobs.batch': 'Job',
      'cronjobs.batch': 'CronJob',
      'horizontalpodautoscalers.autoscaling': 'HorizontalPodAutoscaler',
    },
  },
  {
    title: 'Network',
    kinds: {
      services: 'Service',
      'ingresses.networking.k8s.io': 'Ingress',
      'networkpolicies.networking.k8s.io': 'NetworkPolicy',
    },
  },
  { title: 'Config', kinds: { configmaps: 'ConfigMap', secrets: 'Secret' } },
  {
    title: 'Storage',
    kinds: {
      persistentvolumeclaims: 'PersistentVolumeClaim',
      persistentvolumes: 'PersistentVolume',
      'storageclasses.storage.k8s.io': 'StorageClass',
    },
  },
  { title: 'Cluster', kinds: { nodes: 'Node', namespaces: 'Namespace', events: 'Event' } },
];
const usualVerbs = ['list', 'update', 'delete'];
const clusterWide = new Set(['persistentvolumes', 'storageclasses.storage.k8s.io', 'nodes', 'namespaces']);

/** The kinds in `groups`. Every cluster has them, so the page can show them before discovery has finished. */
const usualKinds = groups.flatMap((each) =>
  Object.entries(each.kinds).map(([id, kind]): KindInfo => {
    const [resource = '', ...group] = id.split('.');
    const isNamespaced = !clusterWide.has(id);
    return {
      id,
      kind,
      group: group.join('.'),
      version: '',
      resource,
      isNamespaced,
      verbs: usualVerbs,
      isCustom: false,
    };
  }),
);

export const kinds = signal<readonly KindInfo[]>(usualKinds);
export const namespaces = signal<readonly string[]>([]);

const byId = computed(() => new Map(kinds.value.map((kind) => [kind.id, kind])));
export const kindNamed = (id: string): KindInfo | undefined => byId.value.get(id);

/** The fallback for users who may not list namespaces: selects the kubeconfig's namespace, usually their only one. */
function onlyOwnNamespace({ code }: Failure): void {
  if (code !== 403 || namespaces.value.length > 0) return;
  const own = welcome.value?.namespace ?? 'default';
  namespaces.value = [own];
  if (!readRoute().query['in']) changeQuery({ in: own });
}

/** Reloads the kinds and namespaces, because the cluster may have new ones. */
export async function readKinds(): Promise<void> {
  const reading = [
    ask('kinds', null).then((found) => (kinds.value = found)),
    ask('namespaces', null).then((found) => (namespaces.value = found), onlyOwnNamespace),
  ];
  await Promise.allSettled(reading);
}

export const plural = ({ kind, resource }: KindInfo): string =>
  kind.toLowerCase() === resource ? kind : `${kind.replace(/(?<![aeou])y$/, 'ie').replace(/(s|x|[cs]h)$/, '$1e')}s`;
