import t from 'tap';
import { AdmissionChain } from '../objects/admission-chain.ts';
import { type AdmissionPlugin } from '../objects/admission-plugin.ts';
import { admissionRequest } from './testing/admission-request.ts';
import { FakeStore } from '../testing/fake-context.ts';
import { Authorization } from './evaluation.ts';
import { selectorsMatch } from './matching.ts';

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
