/** Rules and roles that are added to the default policy when a feature gate is on, as in kube-apiserver. */
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { Feature, Features } from '../../api/schema/features.ts';
import type { PolicyRule } from '../../api/types/rbac-v1.ts';

const ruleOf =
  (group: string) =>
  (verbs: string[], ...resources: string[]): PolicyRule => ({
    apiGroups: [group],
    resources,
    verbs: verbs.toSorted(),
  });
const read = ['get', 'list', 'watch'];
const write = ['create', 'delete', 'deletecollection', 'patch', 'update'];

const scheduling = ruleOf('scheduling.k8s.io');
const devices = ruleOf('resource.k8s.io');
const reports = ruleOf('internal.apiserver.k8s.io');

interface FeaturePolicy {
  /** additional rules, by ClusterRole name */
  readonly rules?: Readonly<Record<string, readonly PolicyRule[]>>;
  /** the rules of additional controllers, by the names of their service accounts */
  readonly controllers: Readonly<Record<string, readonly PolicyRule[]>>;
}

const policies: Readonly<Partial<Record<Feature, FeaturePolicy>>> = {
  DRAResourcePoolStatus: {
    controllers: {
      'resourcepoolstatusrequest-controller': [
        devices([...read, 'delete'], 'resourcepoolstatusrequests'),
        devices(['update', 'patch'], 'resourcepoolstatusrequests/status'),
        devices(read, 'resourceslices'),
        devices(read, 'resourceclaims'),
        devices(read, 'devicetaintrules'),
        { apiGroups: ['', 'events.k8s.io'], resources: ['events'], verbs: ['create', 'patch', 'update'] },
      ],
    },
  },
  GenericWorkload: {
    rules: {
      'system:aggregate-to-view': [scheduling(read, 'podgroups', 'podgroups/status', 'workloads')],
      'system:aggregate-to-edit': [scheduling(write, 'podgroups', 'workloads')],
      'system:kube-scheduler': [scheduling(read, 'podgroups'), scheduling(['patch', 'update'], 'podgroups/status')],
    },
    controllers: {
      'podgroup-protection-controller': [scheduling([...read, 'update'], 'podgroups'), ruleOf('')(read, 'pods')],
    },
  },
  StorageVersionAPI: {
    controllers: {
      'storage-version-garbage-collector': [
        ruleOf('coordination.k8s.io')(read, 'leases'),
        reports([...read, 'patch', 'update', 'delete'], 'storageversions'),
        reports(['get', 'patch', 'update'], 'storageversions/status'),
      ],
    },
  },
};

function controllerRole(controller: string, rules: readonly PolicyRule[]): KubeObject[] {
  const apiVersion = 'rbac.authorization.k8s.io/v1';
  const metadata = {
    name: `system:controller:${controller}`,
    annotations: { 'rbac.authorization.kubernetes.io/autoupdate': 'true' },
    labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' },
  };
  return [
    { apiVersion, kind: 'ClusterRole', metadata, rules },
    {
      apiVersion,
      kind: 'ClusterRoleBinding',
      metadata,
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: metadata.name },
      subjects: [{ kind: 'ServiceAccount', name: controller, namespace: 'kube-system' }],
    },
  ];
}

export function withFeaturePolicy(objects: readonly KubeObject[], features: Features): readonly KubeObject[] {
  const wanted = Array.from(features, (feature) => policies[feature]).filter((policy) => policy !== undefined);
  if (wanted.length === 0) return objects;
  const extended = objects.map((object) => {
    const name = object.metadata?.name ?? '';
    const added = object.kind === 'ClusterRole' ? wanted.flatMap(({ rules }) => rules?.[name] ?? []) : [];
    return added.length === 0 ? object : { ...object, rules: [...(object['rules'] as PolicyRule[]), ...added] };
  });
  const controllers = wanted.flatMap((policy) => Object.entries(policy.controllers));
  return [...extended, ...controllers.flatMap(([name, rules]) => controllerRole(name, rules))];
}
