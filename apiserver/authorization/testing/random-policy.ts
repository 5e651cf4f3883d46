/** Generates roles and bindings from a small vocabulary, so that rules often match requests, or almost match them. */
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { PolicyRule, Subject } from '../../../api/types/rbac-v1.ts';
import type { Random } from '../../../base/random.ts';

export const rbacGroup = 'rbac.authorization.k8s.io';
export const rbacPath = `/apis/${rbacGroup}/v1`;

/** The clients, with their groups. */
export const clients: Readonly<Record<string, readonly string[]>> = {
  jane: ['dev'],
  joe: ['dev', 'ops'],
  'system:serviceaccount:a:one': ['system:serviceaccounts', 'system:serviceaccounts:a'],
  'system:node:one': ['system:nodes'],
};
export const userNames = [
  ...Object.keys(clients),
  'system:anonymous',
  'system:serviceaccount:b:one',
  'system:serviceaccount:A:one',
  'system:serviceaccount:a:one:two',
  'system:node:One',
];
export const groupNames = [...new Set(Object.values(clients).flat()), 'system:authenticated', 'system:unauthenticated'];
export const namespaces = ['a', 'b'];
/** The object names that all kinds use, even roles and bindings. */
export const names = ['one', 'two'];
export const paths = ['/healthz', '/healthz/ping', '/version', '/apis', '/apis/apps', '/x', '/x/', '/x/y', '/xy'];

export class Dice {
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  chance(share: number): boolean {
    return this.#random.next() < share;
  }

  one<T>(values: readonly T[]): T {
    return values[this.#random.below(values.length)] as T;
  }

  /** Calls `make` between 1 and `countMax` times, and returns the results. */
  several<T>(countMax: number, make: () => T): T[] {
    return Array.from({ length: 1 + this.#random.below(countMax) }, make);
  }

  some<T>(countMax: number, values: readonly T[]): T[] {
    return [...new Set(this.several(countMax, () => this.one(values)))];
  }
}

const words = (text: string): string[] => text.split(' ');
export const verbs = words('get list watch create update patch delete deletecollection');
const modes = words('user-info serviceaccount arbitrary-node');
const identities = words('users groups serviceaccounts uids nodes userextras/example.com/scope userextras/* *');

/** The vocabulary of rules: for ordinary objects, for roles and bindings, and for impersonation. */
const topics = [
  {
    verbs: [...verbs, '*', '*', 'proxy', 'GET'],
    apiGroups: ['', '', '', 'apps', '*', '*'],
    resources: words('configmaps pods deployments nodes namespaces pods/status pods/* */status */scale pods/exec * *'),
    resourceNames: [...names, ...names, 'a', '', '*'],
  },
  {
    verbs: words('create update patch escalate bind *'),
    apiGroups: [rbacGroup, rbacGroup, '*'],
    resources: words('roles clusterroles rolebindings clusterrolebindings *'),
    resourceNames: [...names, 'new', ''],
  },
  {
    verbs: ['impersonate', 'impersonate', 'impersonate', '*', ...modes.map((mode) => `impersonate:${mode}`)],
    apiGroups: ['', 'authentication.k8s.io', '*'],
    resources: identities,
    resourceNames: [...userNames, ...groupNames, ...names, '*'],
  },
  {
    verbs: modes.flatMap((mode) => words('get list create').map((verb) => `impersonate-on:${mode}:${verb}`)),
    apiGroups: ['', '*', '*'],
    resources: ['*', '*', 'pods'],
    resourceNames: names,
  },
];

export function randomRule(dice: Dice, isClusterWide: boolean): PolicyRule {
  if (isClusterWide && dice.chance(0.15)) {
    const nonResourceURLs = dice.some(2, [...paths, '*', '/*', '/x*', '/x/*', '/x/**', '/healthz/*']);
    return { verbs: dice.some(2, words('get head post *')), nonResourceURLs };
  }
  const topic = dice.one(topics);
  return {
    verbs: dice.some(4, topic.verbs),
    apiGroups: dice.some(2, topic.apiGroups),
    resources: dice.some(4, topic.resources),
    ...(dice.chance(0.35) && { resourceNames: dice.some(3, topic.resourceNames) }),
  };
}

function randomSubject(dice: Dice, isClusterWide: boolean): Subject {
  if (dice.chance(0.4)) return { kind: 'User', name: dice.one(userNames) };
  if (dice.chance(0.7)) return { kind: 'Group', name: dice.one(groupNames) };
  const namespace = dice.one(isClusterWide ? namespaces : [...namespaces, '']);
  return { kind: 'ServiceAccount', name: 'one', namespace };
}

/**
 * An aggregation rule that selects no role. With a matching role, the two compared servers would disagree:
 * Kuorum's API server aggregates rules itself, but kube-apiserver needs a controller for that.
 */
export const aggregationRule = { clusterRoleSelectors: [{ matchLabels: { nobody: 'has-this' } }] };

export const rbacCollection = (kind: string, namespace: string): string =>
  `${rbacPath}${namespace === '' ? '' : `/namespaces/${namespace}`}/${kind.toLowerCase()}s`;

export const rbacObject = (kind: string, namespace: string, name: string, fields: object): KubeObject => ({
  apiVersion: `${rbacGroup}/v1`,
  kind,
  metadata: { name, ...(namespace !== '' && { namespace }) },
  ...fields,
});

/**
 * A binding's roleRef is immutable, so it is derived from the binding's name instead of chosen at random. The role
 * `missing` never exists.
 */
export const roleRefOf = (namespace: string, name: string): object => ({
  apiGroup: rbacGroup,
  kind: namespace === '' || name === 'two' ? 'ClusterRole' : 'Role',
  name,
});

/** Returns a random policy. All policies use the same object names, so writing one replaces the previous one. */
export function randomPolicy(dice: Dice): KubeObject[] {
  return ['', ...namespaces].flatMap((namespace) => {
    const isClusterWide = namespace === '';
    const kind = isClusterWide ? 'ClusterRole' : 'Role';
    const roles = names.map((name) => {
      const rules = dice.several(7, () => randomRule(dice, isClusterWide));
      // often allow writes of roles and bindings, because otherwise no request would reach the escalation checks
      if (dice.chance(0.5))
        rules.push({ verbs: words('create update patch'), apiGroups: [rbacGroup], resources: ['*'] });
      if (dice.chance(0.05)) rules.push({ verbs: ['*'], apiGroups: ['*'], resources: ['*'] });
      return rbacObject(kind, namespace, name, {
        rules,
        ...(isClusterWide && dice.chance(0.4) && { aggregationRule }),
      });
    });
    const bindings = [...names, 'missing'].map((name) => {
      const subjects = dice.several(6, () => randomSubject(dice, isClusterWide));
      return rbacObject(`${kind}Binding`, namespace, name, { roleRef: roleRefOf(namespace, name), subjects });
    });
    return [...roles, ...bindings];
  });
}
