import { memoizedByObject } from '../../base/memoized.ts';
import { matcherOfSelector } from '../../api/meta/labels.ts';
import type { ClusterRole, ClusterRoleBinding, PolicyRule, RoleBinding } from '../../api/types/rbac-v1.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { bootstrapObjects, lastBinding } from './bootstrap-policy.ts';

const rbacGroup = 'rbac.authorization.k8s.io';

/** Reads roles and bindings for the authorizer. */
export interface PolicyReader {
  clusterRoleBindings(): Promise<readonly ClusterRoleBinding[]>;
  roleBindings(namespace: string): Promise<readonly RoleBinding[]>;
  /** the rules of a ClusterRole, including aggregated ones; undefined if the role does not exist */
  clusterRoleRules(name: string): Promise<readonly PolicyRule[] | undefined>;
  roleRules(namespace: string, name: string): Promise<readonly PolicyRule[] | undefined>;
}

/** Provides a new reader of the current policy for each authorization decision. */
export interface PolicySource {
  current(): PolicyReader;
  /** after this, a new reader sees all acknowledged writes, unless the caches are far behind */
  catchUp(): Promise<void>;
}

const bootstrapOf = (kind: string, namespace?: string): KubeObject[] =>
  bootstrapObjects.filter(
    (object) => object.kind === kind && (namespace === undefined || object.metadata?.namespace === namespace),
  );

function rulesOf(role: ClusterRole, all: Iterable<ClusterRole>): PolicyRule[] {
  const own = role.rules ?? [];
  const selectors = role.aggregationRule?.clusterRoleSelectors ?? [];
  if (selectors.length === 0) return own;
  // Add the rules of the selected roles ourselves, because the aggregation controller may be late or not running.
  const matchers = selectors.map((selector) => matcherOfSelector(selector));
  const selected = [...all].filter(
    (other) => other !== role && matchers.some((matcher) => matcher.matches(other.metadata?.labels ?? {})),
  );
  return [...own, ...selected.flatMap((other) => other.rules ?? [])];
}

/** Returns a lookup of rules by role name. The store returns the same list until a role changes. */
const rulesByName = memoizedByObject((list: readonly unknown[]) => {
  const roles = list as readonly ClusterRole[];
  const byName = new Map(roles.map((role) => [role.metadata?.name, role]));
  const rulesOfRole = memoizedByObject((role: ClusterRole) => rulesOf(role, roles));
  return (name: string): readonly PolicyRule[] | undefined => {
    const role = byName.get(name);
    return role && rulesOfRole(role);
  };
});

/** Serves one authorization decision, and caches each list of roles or bindings that it reads. */
class StoredPolicy implements PolicyReader {
  readonly #read: (resource: string, kind: string, namespace?: string) => Promise<readonly unknown[]>;
  readonly #lists = new Map<string, Promise<readonly unknown[]>>();

  constructor(read: (resource: string, kind: string, namespace?: string) => Promise<readonly unknown[]>) {
    this.#read = read;
  }

  async clusterRoleBindings(): Promise<readonly ClusterRoleBinding[]> {
    return (await this.#list('clusterrolebindings', 'ClusterRoleBinding')) as readonly ClusterRoleBinding[];
  }

  async roleBindings(namespace: string): Promise<readonly RoleBinding[]> {
    return (await this.#list('rolebindings', 'RoleBinding', namespace)) as readonly RoleBinding[];
  }

  async clusterRoleRules(name: string): Promise<readonly PolicyRule[] | undefined> {
    return rulesByName(await this.#list('clusterroles', 'ClusterRole'))(name);
  }

  async roleRules(namespace: string, name: string): Promise<readonly PolicyRule[] | undefined> {
    return rulesByName(await this.#list('roles', 'Role', namespace))(name);
  }

  #list(resource: string, kind: string, namespace?: string): Promise<readonly unknown[]> {
    const key = `${resource}/${namespace ?? ''}`;
    return this.#lists.getOrInsertComputed(key, () => this.#read(resource, kind, namespace));
  }
}

/**
 * Reads the policy from the store. Until the default policy is fully stored, the built-in defaults apply, because
 * otherwise no component of a new cluster could start. After that, only the stored policy applies. If the store
 * cannot be read, the reader throws, because an administrator may have revoked a default.
 */
export class StoredPolicySource implements PolicySource {
  readonly #store: ObjectStore;
  /** true once the default policy is fully stored; never reset */
  #seeded = false;
  #isWritten = false;

  constructor(store: ObjectStore) {
    this.#store = store;
  }

  /** Call this once the server has written the default policy. */
  markWritten(): void {
    this.#isWritten = true;
  }

  current(): PolicyReader {
    return new StoredPolicy((resource, kind, namespace) => this.#list(resource, kind, namespace));
  }

  async catchUp(): Promise<void> {
    const resources = ['roles', 'rolebindings', 'clusterroles', 'clusterrolebindings'];
    await Promise.all(resources.map(async (resource) => this.#store.catchUp?.(rbacGroup, resource)));
  }

  async #list(resource: string, kind: string, namespace?: string): Promise<readonly unknown[]> {
    if (!this.#seeded && (await this.#isSeeded())) this.#seeded = true;
    return this.#seeded ? this.#store.list(rbacGroup, resource, namespace) : bootstrapOf(kind, namespace);
  }

  async #isSeeded(): Promise<boolean> {
    const bindings = await this.#store.list(rbacGroup, 'clusterrolebindings');
    if (bindings.some((binding) => binding.metadata?.name === lastBinding)) return true;
    // The cache may not have our write yet. If the store lacks the binding too, a client has deleted it.
    return this.#isWritten && (await this.#store.get(rbacGroup, 'clusterrolebindings', '', lastBinding)) === undefined;
  }
}
