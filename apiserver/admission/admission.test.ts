import t from 'tap';
import { AdmissionChain } from '../objects/admission-chain.ts';
import { type AdmissionPlugin } from '../objects/admission-plugin.ts';
import { admissionRequest } from './testing/admission-request.ts';
import { FakeStore } from '../testing/fake-context.ts';
import { Authorization } from './evaluation.ts';
import { matchRules, selectorsMatch } from './matching.ts';

void t.test('AdmissionChain calls, in order, the plugins that apply to the resource', async (t) => {
  const seen: string[] = [];
  const plugin = (name: string, resources?: readonly string[]): AdmissionPlugin => ({
    name,
    ...(resources && { resources }),
    mutate: ({ entry }) => void seen.push(`${name} changes ${entry.info.resource}`),
    validate: ({ entry }) => void seen.push(`${name} checks ${entry.info.resource}`),
  });
  const chain = new AdmissionChain([
    plugin('a', ['pods']),
    plugin('b'),
    plugin('c', ['ingresses.networking.k8s.io', 'pods']),
  ]);
  for (const resource of ['pods', 'networking.k8s.io/ingresses', 'configmaps']) {
    const request = admissionRequest(resource, { metadata: { name: 'x' } });
    await chain.mutate(request);
    await chain.validate(request);
  }
  t.strictSame(seen, [
    'a changes pods',
    'b changes pods',
    'c changes pods',
    'a checks pods',
    'b checks pods',
    'c checks pods',
    'b changes ingresses',
    'c changes ingresses',
    'b checks ingresses',
    'c checks ingresses',
    'b changes configmaps',
    'b checks configmaps',
  ]);
});

void t.test('a namespaceSelector applies to a new Namespace, also to one with a generated name', async (t) => {
  const selectors = { namespaceSelector: { matchLabels: { team: 'a' } } };
  for (const naming of [{ name: 'test' }, { generateName: 'test-' }]) {
    for (const team of ['a', 'b']) {
      const request = admissionRequest('namespaces', { metadata: { ...naming, labels: { team } } });
      t.equal(await selectorsMatch(selectors, request, new FakeStore()), team === 'a');
    }
  }
});

void t.test('a check in CEL passes its selectors to the authorizer, and returns its error', async (t) => {
  const authorization = new Authorization(
    {
      authorize: (_, info) => ({
        allowed: false,
        reason: `${info.fieldSelector} ${info.labelSelector}`,
        error: 'down',
      }),
    },
    undefined,
  );
  const pods = { group: '', resource: 'pods', subresource: '', namespace: '', name: '', verb: 'list' };
  const check = { ...pods, fieldSelector: 'spec.nodeName=n', labelSelector: 'a=b', serviceAccount: undefined };
  const result = await authorization.settle(() => authorization.check(check));
  t.strictSame(result, { allowed: false, reason: 'spec.nodeName=n a=b', error: 'down' });
});

void t.test('a connection matches only an empty objectSelector', async (t) => {
  const exec = admissionRequest('pods', { kind: 'PodExecOptions' }, { operation: 'CONNECT', subresource: 'exec' });
  const store = new FakeStore();
  const objectSelector = { matchExpressions: [{ key: 'skip', operator: 'DoesNotExist' }] };
  t.equal(await selectorsMatch({ objectSelector }, exec, store), false);
  t.equal(await selectorsMatch({ objectSelector: {} }, exec, store), true);
  t.equal(await selectorsMatch({ objectSelector }, admissionRequest('pods', {}), store), true, 'a pod without labels');
});

void t.test('the first rule for a version with the subresource chooses the equivalent version', (t) => {
  const { entry, ...request } = admissionRequest('pods', {});
  const versions = [
    entry,
    { ...entry, info: { ...entry.info, version: 'v2' } },
    { ...entry, info: { ...entry.info, version: 'v3', subresources: [] } },
  ];
  const chosen = (subresource: string, ...names: string[]): string | undefined => {
    const rules = names.map((name) => ({
      operations: ['*' as const],
      apiGroups: [''],
      apiVersions: [name],
      resources: ['*/*'],
    }));
    const asked = { ...request, subresource, entry: { ...entry, siblings: () => versions } };
    return matchRules(rules, 'Equivalent', asked)?.info.version;
  };
  t.equal(chosen('', 'v3', 'v2'), 'v3');
  t.equal(chosen('', 'v3', 'v1'), 'v1', 'an exact match wins');
  t.equal(chosen('status', 'v3', 'v2'), 'v2');
  t.equal(chosen('status', 'v3'), undefined);
  t.end();
});
