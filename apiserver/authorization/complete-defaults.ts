/**
 * Adds missing rules to the default roles that an earlier release has stored:
 * https://kubernetes.io/docs/reference/access-authn-authz/rbac/#auto-reconciliation. Does no I/O.
 */
import type { PolicyRule, Subject } from '../../api/types/rbac-v1.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { deepEqual } from '../../api/meta/deep-equal.ts';
import { missingRights } from './missing-rights.ts';

/** the server adds missing rules and subjects to an object unless this annotation is `false` */
const autoupdate = 'rbac.authorization.kubernetes.io/autoupdate';

const subjectKey = ({ kind, namespace = '', name }: Subject): string => `${kind}/${namespace}/${name}`;

/**
 * Adds missing rules to a stored default role, or missing subjects to a binding. Keeps additions by users. Returns
 * undefined if nothing is missing, or if automatic updates are off.
 * Aggregated roles are skipped, because they get their rules from other roles.
 */
export function completedDefault(stored: KubeObject, wanted: KubeObject): KubeObject | undefined {
  if (stored.metadata?.annotations?.[autoupdate] === 'false' || stored['aggregationRule'] !== undefined)
    return undefined;
  const rules = (stored['rules'] ?? []) as PolicyRule[];
  const newRules = ((wanted['rules'] ?? []) as PolicyRule[]).filter((rule) => missingRights(rules, [rule]).length > 0);
  if (newRules.length > 0) return { ...stored, rules: [...rules, ...newRules] };
  // the default subjects must not get a role that a user has chosen
  if (!deepEqual(stored['roleRef'], wanted['roleRef'])) return undefined;
  const subjects = (stored['subjects'] ?? []) as Subject[];
  const known = new Set(subjects.map(subjectKey));
  const newSubjects = ((wanted['subjects'] ?? []) as Subject[]).filter((subject) => !known.has(subjectKey(subject)));
  return newSubjects.length > 0 ? { ...stored, subjects: [...subjects, ...newSubjects] } : undefined;
}
