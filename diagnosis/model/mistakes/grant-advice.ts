import type { Role, RoleBinding } from '../../../api/types/rbac-v1.ts';
import { kindIds, listOf, nameOf, namespaceOf } from '../causes/cluster-view.ts';
import type { Suspect } from './suspect.ts';

const refusal =
  /system:serviceaccount:([\w-]+):([\w.-]+)" cannot (\w+) resource "([\w/]+)"(?: in API group "([\w.-]*)")?(?: in the namespace "([\w-]+)")?/;

const has = (list: readonly string[] | undefined, wanted: string): boolean =>
  list?.some((each) => each === wanted || each === '*') ?? false;

/** Returns advice for a logged RBAC denial of a ServiceAccount: grant the access, or wait if it is granted now. */
export function grantAdvice({ cluster }: Suspect, line: string): string | undefined {
  const [, home, account, verb = '', resource = '', group = '', namespace] =
    refusal.exec(line.replaceAll('\\"', '"')) ?? [];
  const grants = (binding: RoleBinding): boolean => {
    const own = namespaceOf(binding);
    const { kind, name } = binding.roleRef;
    const isBound = binding.subjects?.some(
      (each) => each.kind === 'ServiceAccount' && each.name === account && (each.namespace ?? own) === home,
    );
    if (isBound !== true) return false;
    const role =
      kind === 'Role' ? cluster.get<Role>(kindIds.Role, own, name) : cluster.get<Role>(kindIds.ClusterRole, '', name);
    return (role?.rules ?? []).some(
      (rule) =>
        has(rule.verbs, verb) &&
        has(rule.resources, resource) &&
        has(rule.apiGroups, group) &&
        !rule.resourceNames?.length,
    );
  };
  const granting = [
    ...listOf<RoleBinding>(cluster, 'clusterrolebindings.rbac.authorization.k8s.io'),
    ...(namespace === undefined
      ? []
      : listOf<RoleBinding>(cluster, 'rolebindings.rbac.authorization.k8s.io', namespace)),
  ].find(grants);
  if (granting !== undefined)
    return `The binding ${nameOf(granting)} grants this now. Wait for the container to restart.`;
  return line.includes('at the cluster scope')
    ? 'Grant that with a ClusterRole and a ClusterRoleBinding. A RoleBinding covers only one namespace.'
    : `Grant that with a Role and a RoleBinding${namespace === undefined ? '' : ` in ${namespace}`}.`;
}
