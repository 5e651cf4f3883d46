/** Prevents users from granting permissions that they lack. It checks each write of a role or binding. */
import { semanticEqual } from '../../api/meta/deep-equal.ts';
import { goQuote } from '../../api/meta/go-text.ts';
import { newForbidden, newNotFound } from '../../api/meta/status.ts';
import type { ClusterRole, PolicyRule, RoleBinding } from '../../api/types/rbac-v1.ts';
import type { Authorizer } from './authorizer.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { User } from '../../api/meta/user.ts';
import type { PolicySource } from './policy-reader.ts';
import type { RbacAuthorizer } from './rbac-authorizer.ts';
import { missingRights } from './missing-rights.ts';
import { privilegedGroup } from './union-authorizer.ts';

const rbacGroup = 'rbac.authorization.k8s.io';
const roles: ReadonlySet<string> = new Set(['roles', 'clusterroles']);
const bindings: ReadonlySet<string> = new Set(['rolebindings', 'clusterrolebindings']);

export interface EscalationGuardOptions {
  readonly authorizer: Authorizer;
  readonly rbac: RbacAuthorizer;
  readonly policy: PolicySource;
}

const listText = (values: readonly string[] | undefined): string => `[${(values ?? []).map(goQuote).join(' ')}]`;

/** `{APIGroups:[""], Resources:["pods"], Verbs:["get"]}` */
function ruleText(rule: PolicyRule): string {
  const parts: string[] = [];
  if (rule.apiGroups !== undefined) parts.push(`APIGroups:${listText(rule.apiGroups)}`);
  if (rule.resources !== undefined) parts.push(`Resources:${listText(rule.resources)}`);
  if (rule.resourceNames !== undefined) parts.push(`ResourceNames:${listText(rule.resourceNames)}`);
  if (rule.nonResourceURLs !== undefined) parts.push(`NonResourceURLs:${listText(rule.nonResourceURLs)}`);
  parts.push(`Verbs:${listText(rule.verbs)}`);
  return `{${parts.join(', ')}}`;
}

/** Returns the object without the fields that the garbage collector changes. */
function withoutGcFields({ metadata, ...rest }: KubeObject): object {
  const { ownerReferences: _, finalizers: __, managedFields: ___, resourceVersion: ____, ...kept } = metadata ?? {};
  return { ...rest, metadata: kept };
}

/**
 * True if a write changes only ownerReferences and finalizers, and so needs no check. A change of labels is checked,
 * because labels decide which aggregated roles get the role's rules.
 */
export const changesOnlyGcFields = (object: KubeObject, previous: KubeObject | undefined): boolean =>
  previous !== undefined && semanticEqual(withoutGcFields(object), withoutGcFields(previous));

const isAggregated = (role: KubeObject | undefined): boolean =>
  ((role as ClusterRole | undefined)?.aggregationRule?.clusterRoleSelectors ?? []).length > 0;

const allRights: readonly PolicyRule[] = [
  { verbs: ['*'], apiGroups: ['*'], resources: ['*'] },
  { verbs: ['*'], nonResourceURLs: ['*'] },
];

export class EscalationGuard {
  readonly #options: EscalationGuardOptions;

  constructor(options: EscalationGuardOptions) {
    this.#options = options;
  }

  /** Throws Forbidden if the user may not write this role or binding. `previous` is the old object on an update. */
  async check(user: User, info: RequestInfo, object: KubeObject, previous?: KubeObject): Promise<void> {
    if (info.group !== rbacGroup || user.groups.includes(privilegedGroup)) return;
    const check = async (): Promise<void> => {
      if (roles.has(info.resource)) await this.#checkRole(user, info, object, previous);
      else if (bindings.has(info.resource)) await this.#checkBinding(user, info, object, previous);
    };
    // a client may have just written a role through another API server, so never refuse because of a cache
    await check().catch(() => this.#options.policy.catchUp().then(check));
  }

  async #checkRole(user: User, info: RequestInfo, object: KubeObject, previous?: KubeObject): Promise<void> {
    const name = object.metadata?.name ?? '';
    if (changesOnlyGcFields(object, previous)) return;
    if (await this.#may(user, info, 'escalate', info.resource, info.name)) return;
    await this.#requireHeld(user, info, name, (object as unknown as ClusterRole).rules ?? []);
    // An aggregated role can collect arbitrary rules, so writing one requires all permissions.
    // Removing its selectors is also checked, because that stops the aggregation.
    if (!isAggregated(object) && !isAggregated(previous)) return;
    if (missingRights(await this.#options.rbac.rulesFor(user, ''), allRights).length === 0) return;
    throw newForbidden(info, name, 'must have cluster-admin privileges to use the aggregationRule');
  }

  async #checkBinding(user: User, info: RequestInfo, object: KubeObject, previous?: KubeObject): Promise<void> {
    const { roleRef } = object as unknown as RoleBinding;
    const resource = roleRef?.kind === 'ClusterRole' ? 'clusterroles' : 'roles';
    const roleName = roleRef?.name ?? '';
    if (changesOnlyGcFields(object, previous) || (await this.#may(user, info, 'bind', resource, roleName))) return;
    const policy = this.#options.policy.current();
    const rules =
      resource === 'clusterroles'
        ? await policy.clusterRoleRules(roleName)
        : await policy.roleRules(info.namespace, roleName);
    if (rules === undefined) throw newNotFound({ group: rbacGroup, resource }, roleName);
    await this.#requireHeld(user, info, object.metadata?.name ?? '', rules);
  }

  async #may(user: User, info: RequestInfo, verb: string, resource: string, name: string): Promise<boolean> {
    const attributes: RequestInfo = { ...info, verb, group: rbacGroup, version: '*', resource, subresource: '', name };
    return (await this.#options.authorizer.authorize(user, attributes)).allowed;
  }

  async #requireHeld(user: User, info: RequestInfo, name: string, wanted: readonly PolicyRule[]): Promise<void> {
    const held = await this.#options.rbac.rulesFor(user, info.namespace);
    const missing = missingRights(held, wanted);
    if (missing.length === 0) return;
    const who = `user ${goQuote(user.name)} (groups=${listText(user.groups)})`;
    throw newForbidden(
      info,
      name,
      `${who} is attempting to grant RBAC permissions not currently held:\n${missing.map(ruleText).join('\n')}`,
    );
  }
}
