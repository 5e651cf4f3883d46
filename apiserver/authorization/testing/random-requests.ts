/** Generates requests for the policies of random-policy.ts. Writes are dry runs, so no request depends on another. */
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { PolicyRule } from '../../../api/types/rbac-v1.ts';
import {
  aggregationRule,
  clients,
  groupNames,
  names,
  namespaces,
  paths,
  randomRule,
  rbacCollection,
  rbacGroup,
  rbacObject,
  roleRefOf,
  userNames,
  verbs,
  type Dice,
} from './random-policy.ts';

export interface Call {
  readonly method: string;
  readonly path: string;
  readonly body?: object;
  readonly headers?: Readonly<Record<string, string | string[]>>;
}

/** A request sent by one of the `clients`, or by `admin`. */
export type Case = Call & { readonly client: string };

const mergePatch = { 'content-type': 'application/merge-patch+json' };
const applyPatch = { 'content-type': 'application/apply-patch+yaml' };
const dryRun = 'dryRun=All&fieldManager=test';

const resources = [
  { group: '', resource: 'configmaps', subresources: [] },
  { group: '', resource: 'pods', subresources: ['status'] },
  { group: 'apps', resource: 'deployments', subresources: ['status', 'scale'] },
  { group: '', resource: 'nodes', subresources: ['status'] },
  { group: '', resource: 'namespaces', subresources: ['status'] },
];

const fieldSelectors = [
  'metadata.name=one',
  'metadata.name=one',
  'metadata.name==two',
  'metadata.name!=one',
  'metadata.name=two,metadata.name=one',
  'metadata.name=',
  'metadata.name=a',
  'metadata.name=one/two',
  'metadata.name=one,broken',
];
const nodeSelectors = ['spec.nodeName=one', 'spec.nodeName=two', 'spec.nodeName!=one'];

function listQuery(dice: Dice, resource: string): string {
  const query = new URLSearchParams();
  const selectors = resource === 'pods' ? [...fieldSelectors, ...nodeSelectors] : fieldSelectors;
  if (dice.chance(0.7)) for (const selector of dice.some(2, selectors)) query.append('fieldSelector', selector);
  if (dice.chance(0.2)) query.set('labelSelector', dice.one(['app', 'app in (x,y)', 'app in ((']));
  if (dice.chance(0.1)) query.set('limit', dice.one(['1', 'many']));
  return query.toString();
}

function resourceCall(dice: Dice): Call {
  const { group, resource, subresources } = dice.one(resources);
  const root = group === '' ? '/api/v1' : `/apis/${group}/v1`;
  const isNamespaced = resource !== 'nodes' && resource !== 'namespaces';
  const collection = isNamespaced ? `namespaces/${dice.one(namespaces)}/${resource}` : resource;
  const name = dice.one(resource === 'namespaces' ? namespaces : [...names, '%6fne']);
  const subresource =
    subresources.length > 0 && dice.chance(0.4) ? dice.one(['/', '/', '%2F']) + dice.one(subresources) : '';
  const object = `${root}/${collection}/${name}${subresource}`;
  const listed = dice.chance(0.25) ? resource : collection;
  const query = listQuery(dice, resource);
  const configMaps = `/api/v1/namespaces/${dice.one(namespaces)}/configmaps`;
  const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: dice.one([...names, 'new']) } };
  const named = `${configMaps}/${configMap.metadata.name}?${dryRun}`;
  return dice.one<Call>([
    { method: 'GET', path: object },
    { method: 'GET', path: `${object}?${query}` },
    { method: 'GET', path: `${root}/${listed}?${query}` },
    { method: 'GET', path: `${root}/${listed}/?${query}` },
    { method: 'GET', path: `${root}/${listed}?watch=${dice.one(['1', 'true', '', 'False', '0'])}&${query}` },
    { method: 'GET', path: `${root}/watch/${listed}?${query}` },
    { method: 'GET', path: `${root}/watch/${collection}/${name}` },
    { method: 'GET', path: `${root}/proxy/${collection}/${name}/status` },
    { method: 'GET', path: `/api/v1/namespaces/a/pods/new/${dice.one(['exec?command=x&stdout=1', 'log'])}` },
    { method: 'PATCH', path: `${object}?${dryRun}`, body: {}, headers: mergePatch },
    { method: 'DELETE', path: `${root}/${collection}/${name}?${dryRun}` },
    { method: 'DELETE', path: `${configMaps}?${dryRun}&${listQuery(dice, 'configmaps')}` },
    { method: 'POST', path: `${configMaps}?${dryRun}`, body: configMap },
    { method: 'PUT', path: named, body: configMap },
    { method: 'PATCH', path: named, body: configMap, headers: applyPatch },
  ]);
}

const pathCall = (dice: Dice): Call => ({
  method: dice.one(['GET', 'GET', 'GET', 'HEAD', 'POST']),
  path: dice.one([...paths, '/%78', '/x%2Fy']),
});

/** Returns one of the policy's rules, often narrowed or widened, to test the boundaries of the clients' permissions. */
function nearRule(dice: Dice, policy: readonly KubeObject[], isClusterWide: boolean): PolicyRule {
  const known = policy.flatMap((object) => (object['rules'] as PolicyRule[] | undefined) ?? []);
  const rule = dice.one(known.filter(({ nonResourceURLs }) => isClusterWide || nonResourceURLs === undefined));
  if (dice.chance(0.2)) return randomRule(dice, isClusterWide);
  if (rule.nonResourceURLs) return { ...rule, nonResourceURLs: dice.some(1, [...rule.nonResourceURLs, ...paths]) };
  return dice.one([
    rule,
    { ...rule, verbs: dice.some(1, rule.verbs) },
    { ...rule, resourceNames: [] },
    { ...rule, resourceNames: dice.some(2, names) },
    { ...rule, resources: dice.some(1, ['pods/status', '*/status', 'pods/*', 'pods']) },
  ]);
}

function rbacFields(dice: Dice, policy: readonly KubeObject[], kind: string, namespace: string, name: string): object {
  if (kind.endsWith('Binding')) {
    const roleRef = roleRefOf(namespace, name === 'new' ? dice.one([...names, 'missing']) : name);
    return { roleRef, subjects: [{ apiGroup: rbacGroup, kind: 'User', name: 'new' }] };
  }
  const rules = dice.chance(0.15) ? [] : dice.several(2, () => nearRule(dice, policy, namespace === ''));
  return { rules, ...(namespace === '' && dice.chance(0.2) && { aggregationRule }) };
}

function rbacCall(dice: Dice, policy: readonly KubeObject[]): Call {
  const namespace = dice.one(['', '', ...namespaces]);
  const kind = `${namespace === '' ? 'Cluster' : ''}${dice.one(['Role', 'Role', 'RoleBinding'])}`;
  const name = dice.one([...names, 'new']);
  const fields = rbacFields(dice, policy, kind, namespace, name);
  const body = rbacObject(kind, namespace, name, fields);
  const collection = rbacCollection(kind, namespace);
  const path = `${collection}/${name}?${dryRun}`;
  const patch = dice.one([
    fields,
    {},
    { metadata: { finalizers: ['example.com/x'] } },
    { metadata: { labels: { a: 'b' } } },
    { aggregationRule: null },
    { aggregationRule: null, rules: [] },
  ]);
  return dice.one<Call>([
    { method: 'POST', path: `${collection}?${dryRun}`, body },
    { method: 'PUT', path, body },
    { method: 'PATCH', path, body: patch, headers: mergePatch },
    { method: 'PATCH', path: `${path}&force=true`, body, headers: applyPatch },
  ]);
}

function reviewSpec(dice: Dice): object {
  const verb = dice.one([...verbs, '*', '', 'bind', 'impersonate']);
  if (dice.chance(0.25)) return { nonResourceAttributes: { verb: dice.one(['get', verb]), path: dice.one(paths) } };
  const { group, resource, subresources } = dice.one([
    ...resources,
    { group: '*', resource: '*', subresources: ['*', 'status'] },
    { group: '', resource: 'pods/status', subresources: [] },
    { group: 'resource.k8s.io', resource: 'resourceslices', subresources: [] },
  ]);
  const requirement = { key: 'spec.nodeName', operator: dice.one(['In', 'NotIn']), values: dice.some(2, names) };
  return {
    resourceAttributes: {
      verb,
      group,
      resource,
      subresource: dice.one(['', '', ...subresources]),
      namespace: dice.one(['', ...namespaces]),
      name: dice.one(['', '', '*', ...names]),
      fieldSelector: dice.one([
        undefined,
        { rawSelector: dice.one([...fieldSelectors, ...nodeSelectors]) },
        { requirements: [requirement] },
      ]),
    },
  };
}

const review = (group: string, kind: string, spec?: object): Call => ({
  method: 'POST',
  path: `/apis/${group}.k8s.io/v1/${kind.toLowerCase()}s`,
  body: { apiVersion: `${group}.k8s.io/v1`, kind, spec },
});

export const accessReview = (spec: object): Call => review('authorization', 'SubjectAccessReview', spec);

function impersonationHeaders(dice: Dice): Call['headers'] {
  const groups = [...groupNames, 'system:masters', ''];
  const extra = `impersonate-extra-${dice.one(['example.com%2fscope', 'example.com%2fscope', 'scope'])}`;
  return {
    ...(dice.chance(0.97) && { 'impersonate-user': dice.one(userNames) }),
    ...(dice.chance(0.35) && { 'impersonate-group': dice.some(dice.one([1, 2, 6]), groups) }),
    ...(dice.chance(0.1) && { 'impersonate-uid': dice.one(names) }),
    ...(dice.chance(0.15) && { [extra]: dice.several(5, () => dice.one([...names, ...names, ''])) }),
  };
}

export function randomCase(dice: Dice, policy: readonly KubeObject[]): Case {
  if (dice.chance(0.08)) {
    const subject = { user: dice.one(userNames), groups: dice.chance(0.8) ? dice.some(2, groupNames) : [] };
    return { client: 'admin', ...accessReview({ ...subject, ...reviewSpec(dice) }) };
  }
  const client = dice.one(Object.keys(clients));
  const impersonated = (call: Call): Case => ({
    ...call,
    client: dice.chance(0.2) ? 'admin' : client,
    headers: { ...call.headers, ...impersonationHeaders(dice) },
  });
  if (dice.chance(0.1)) return impersonated(review('authentication', 'SelfSubjectReview'));
  const call = dice.one([
    () => resourceCall(dice),
    () => resourceCall(dice),
    () => rbacCall(dice, policy),
    () => rbacCall(dice, policy),
    () => (dice.chance(0.5) ? pathCall(dice) : review('authorization', 'SelfSubjectAccessReview', reviewSpec(dice))),
  ])();
  return dice.chance(0.2) ? impersonated(call) : { ...call, client };
}
