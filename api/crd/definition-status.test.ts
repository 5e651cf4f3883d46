import t from 'tap';
import type { CustomResourceDefinition } from '../types/apiextensions-v1.ts';
import { withCondition, withEstablished, withNames } from './definition-status.ts';

const now = '2026-01-01T00:00:00Z';
const definition = (plural: string, kind: string, shortNames: string[] = []): CustomResourceDefinition => ({
  metadata: { name: `${plural}.example.com` },
  spec: {
    group: 'example.com',
    scope: 'Cluster',
    names: { plural, kind, singular: kind.toLowerCase(), listKind: `${kind}List`, shortNames },
    versions: [],
  },
});
const accepted = (of: CustomResourceDefinition): CustomResourceDefinition => {
  const status = withNames(of, [], now);
  return { ...of, ...(status && { status }) };
};

void t.test('withNames accepts only names that are unused in the group', (t) => {
  const first = accepted(definition('foos', 'Foo', ['f']));
  t.hasStrict(first.status, {
    acceptedNames: { plural: 'foos', kind: 'Foo', shortNames: ['f'] },
    conditions: [
      { type: 'NamesAccepted', status: 'True', reason: 'NoConflicts', message: 'no conflicts found' },
      { type: 'Established', status: 'False', reason: 'Installing' },
    ],
  });
  t.equal(withNames(first, [], now), undefined, 'accepted names need no second update');
  const rows: [CustomResourceDefinition, string, string][] = [
    [definition('bars', 'Bar', ['f']), 'ShortNamesConflict', '"f" is already in use'],
    [definition('bars', 'Foo'), 'ListKindConflict', '"FooList" is already in use'],
    [definition('f', 'Bar'), 'PluralConflict', '"f" is already in use'],
  ];
  for (const [other, reason, message] of rows) {
    const status = withNames(other, [first], now);
    t.hasStrict(status?.conditions, [
      { type: 'NamesAccepted', status: 'False', reason, message },
      { type: 'Established', status: 'False', reason: 'NotAccepted' },
    ]);
    t.equal(
      withEstablished({ ...other, ...(status && { status }) }, now),
      undefined,
      'a definition with a conflict is not established',
    );
  }
  const free = withNames(definition('bars', 'Bar', ['f']), [], now);
  t.hasStrict(
    free?.conditions?.[0],
    { status: 'True' },
    'the names are accepted once the conflicting definition is gone',
  );
  t.end();
});

void t.test('withCondition keeps lastTransitionTime if the status does not change', (t) => {
  const one = withCondition({}, { type: 'A', status: 'True', reason: 'x' }, now);
  const two = withCondition(one, { type: 'A', status: 'True', reason: 'y' }, '2026-02-02T00:00:00Z');
  t.hasStrict(two.conditions, [{ reason: 'y', lastTransitionTime: now }]);
  t.end();
});

void t.test('withEstablished does not establish a CRD while its caBundle is a placeholder', (t) => {
  const foo = accepted(definition('foos', 'Foo'));
  const webhook = { conversionReviewVersions: ['v1'], clientConfig: { caBundle: 'Cg==' } };
  const spec = { ...foo.spec, conversion: { strategy: 'Webhook', webhook } };
  const status = withEstablished({ ...foo, spec }, now);
  t.hasStrict(status?.conditions?.[1], { status: 'False', reason: 'InvalidCABundle' });
  t.equal(withEstablished({ ...foo, spec, status }, now), undefined);
  t.hasStrict(withEstablished({ ...foo, status }, now)?.conditions?.[1], { status: 'True' });
  t.end();
});
