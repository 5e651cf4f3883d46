/** The roles and bindings of a new cluster: Kubernetes' defaults, and additions for Kuorum's components. */
import { systemRandom } from '../../base/random.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { Features } from '../../api/schema/features.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import type { PostStartHook } from '../bootstrap/post-start-hook.ts';
import { SharedTurns } from '../../base/time/slices.ts';
import { bootstrapData } from './bootstrap-objects.generated.ts';
import { completedDefault } from './complete-defaults.ts';
import { withFeaturePolicy } from './feature-policy.ts';

const defaults: readonly KubeObject[] = bootstrapData;
const rbacGroup = 'rbac.authorization.k8s.io';
const flowGroup = 'flowcontrol.apiserver.k8s.io';
const controllerRolePrefix = 'system:controller:';
const roleKinds: ReadonlySet<string> = new Set(['ClusterRole', 'Role']);

/**
 * In Kubernetes, each controller has its own service account. Our controllers all run as the controller manager's
 * identity, so we bind that identity to each controller's role.
 */
function managerBindings(objects: readonly KubeObject[]): KubeObject[] {
  return objects
    .filter(({ kind, metadata }) => roleKinds.has(kind ?? '') && metadata?.name?.startsWith(controllerRolePrefix))
    .map(({ kind = '', metadata }) => ({
      apiVersion: `${rbacGroup}/v1`,
      kind: `${kind}Binding`,
      metadata: {
        name: `kuorum:manager:${(metadata?.name ?? '').slice(controllerRolePrefix.length)}`,
        ...(metadata?.namespace && { namespace: metadata.namespace }),
        labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' },
      },
      roleRef: { apiGroup: rbacGroup, kind, name: metadata?.name ?? '' },
      subjects: [{ apiGroup: rbacGroup, kind: 'User', name: 'system:kube-controller-manager' }],
    }));
}

/** Lets users with the view role run `kubectl top`, like the role that metrics-server installs. */
const metricsReader: KubeObject = {
  apiVersion: `${rbacGroup}/v1`,
  kind: 'ClusterRole',
  metadata: {
    name: 'system:aggregated-metrics-reader',
    labels: {
      'kubernetes.io/bootstrapping': 'rbac-defaults',
      'rbac.authorization.k8s.io/aggregate-to-view': 'true',
      'rbac.authorization.k8s.io/aggregate-to-edit': 'true',
      'rbac.authorization.k8s.io/aggregate-to-admin': 'true',
    },
  },
  rules: [{ apiGroups: ['metrics.k8s.io'], resources: ['pods', 'nodes'], verbs: ['get', 'list', 'watch'] }],
};

/** The last binding that we write. If it exists, the default policy is complete. */
export const lastBinding = 'cluster-admin';

const withOurs = (objects: readonly KubeObject[]): KubeObject[] => [
  ...objects,
  metricsReader,
  ...managerBindings(objects),
];

export const bootstrapObjects: readonly KubeObject[] = withOurs(defaults);

interface Seed {
  readonly kind: string;
  readonly group: string;
  readonly resource: string;
}

/** The kinds in the order in which they are written. ClusterRoleBindings come last, because `lastBinding` is one. */
const rbacSeeds: readonly Seed[] = [
  { kind: 'ClusterRole', group: rbacGroup, resource: 'clusterroles' },
  { kind: 'Role', group: rbacGroup, resource: 'roles' },
  { kind: 'RoleBinding', group: rbacGroup, resource: 'rolebindings' },
  { kind: 'ClusterRoleBinding', group: rbacGroup, resource: 'clusterrolebindings' },
];
const prioritySeeds: readonly Seed[] = [
  { kind: 'PriorityClass', group: 'scheduling.k8s.io', resource: 'priorityclasses' },
];

const flowSeeds: readonly Seed[] = [
  { kind: 'PriorityLevelConfiguration', group: flowGroup, resource: 'prioritylevelconfigurations' },
  { kind: 'FlowSchema', group: flowGroup, resource: 'flowschemas' },
];

/** The maximum number of concurrent writes. */
const seedParallelism = 16;

async function seed(
  store: ObjectStore,
  objects: readonly KubeObject[],
  { kind, group, resource }: Seed,
  signal: AbortSignal,
): Promise<void> {
  const all = objects.filter((object) => object.kind === kind);
  const isLast = ({ metadata }: KubeObject): boolean => kind === 'ClusterRoleBinding' && metadata?.name === lastBinding;
  const wanted = all.filter((object) => !isLast(object));
  // start at a random offset, so that servers that start together share the work
  const start = systemRandom.below(wanted.length + 1);
  const queue = [...wanted.slice(start), ...wanted.slice(0, start)];
  // a conflict with another server is harmless: the post-start hook retries, and finds the object already updated
  const complete = async (stored: KubeObject, object: KubeObject): Promise<void> => {
    const completed = completedDefault(stored, object);
    if (completed !== undefined) await store.update(group, resource, structuredClone(completed));
  };
  const write = async (object: KubeObject): Promise<void> => {
    signal.throwIfAborted();
    const { namespace = '', name = '' } = object.metadata ?? {};
    const present = store.getCached(group, resource, namespace, name);
    if (present === undefined) await store.ensure(group, resource, object);
    else if (group === rbacGroup) await complete(present, object);
  };
  const turns = new SharedTurns();
  const worker = async (): Promise<void> => {
    for (let object = queue.shift(); object !== undefined; object = queue.shift()) {
      await turns.begin();
      await write(object);
    }
  };
  await Promise.all(Array.from({ length: seedParallelism }, worker));
  for (const object of all.filter(isLast)) await write(object);
}

/** Hooks that write missing default objects. `serves` reports whether the server serves a resource. */
export function bootstrapHooks(
  serves: (group: string, resource: string) => boolean,
  features: Features = new Set(),
  onPolicyWritten?: () => void,
): PostStartHook[] {
  const policy = withFeaturePolicy(defaults, features);
  const objects = policy === defaults ? bootstrapObjects : withOurs(policy);
  return [
    { name: 'rbac/bootstrap-roles', seeds: rbacSeeds, onDone: onPolicyWritten },
    { name: 'scheduling/bootstrap-system-priority-classes', seeds: prioritySeeds },
    { name: 'priority-and-fairness-config-producer', seeds: flowSeeds },
  ]
    .map((hook) => ({ ...hook, seeds: hook.seeds.filter(({ group, resource }) => serves(group, resource)) }))
    .filter(({ seeds }) => seeds.length > 0)
    .map(({ name, seeds, onDone }): PostStartHook => ({
      name,
      async run(store, signal) {
        for (const one of seeds) await seed(store, objects, one, signal);
        onDone?.();
      },
    }));
}
