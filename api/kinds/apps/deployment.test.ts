import t from 'tap';
import { daemonSet } from './daemon-set.ts';
import { errorText } from '../../meta/field-error.ts';
import { completeObject, errorsOfNew, gvkOf, type Json } from '../testing/complete-object.ts';
import { validateStatusUpdate, validateUpdate } from '../validate.ts';

const deployment = gvkOf('Deployment', 'apps');

void t.test('Deployment validation checks the selector, the strategy and the replica counts', (t) => {
  const spec = (labels: Json, selector: Json | null, more: Json = {}): Json =>
    completeObject(deployment, {
      spec: {
        selector,
        template: { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } },
        ...more,
      },
    });
  const fine = spec({ a: 'b' }, { matchLabels: { a: 'b' } });
  const cases: [name: string, object: Json, errors: string[]][] = [
    ['a valid Deployment', fine, []],
    [
      'no selector',
      spec({ a: 'b' }, null),
      [
        'spec.selector: Required value',
        'spec.template.metadata.labels: Invalid value: {"a":"b"}: `selector` does not match template `labels`',
      ],
    ],
    [
      'labels that do not match the selector',
      spec({ a: 'c' }, { matchLabels: { a: 'b' } }),
      ['spec.template.metadata.labels: Invalid value: {"a":"c"}: `selector` does not match template `labels`'],
    ],
    [
      'maxUnavailable of 150%',
      spec({ a: 'b' }, { matchLabels: { a: 'b' } }, { strategy: { rollingUpdate: { maxUnavailable: '150%' } } }),
      ['spec.strategy.rollingUpdate.maxUnavailable: Invalid value: "150%": must not be greater than 100%'],
    ],
    [
      'the Recreate strategy with rollingUpdate parameters',
      spec({ a: 'b' }, { matchLabels: { a: 'b' } }, { strategy: { type: 'Recreate', rollingUpdate: { maxSurge: 1 } } }),
      ["spec.strategy.rollingUpdate: Forbidden: may not be specified when strategy `type` is 'Recreate'"],
    ],
    [
      'a progress deadline that equals minReadySeconds',
      spec({ a: 'b' }, { matchLabels: { a: 'b' } }, { progressDeadlineSeconds: 5, minReadySeconds: 5 }),
      ['spec.progressDeadlineSeconds: Invalid value: 5: must be greater than minReadySeconds'],
    ],
  ];
  for (const [name, subject, errors] of cases) t.strictSame(errorsOfNew(deployment, subject), errors, name);
  const other = spec({ a: 'c' }, { matchLabels: { a: 'c' } });
  t.strictSame(validateUpdate(deployment, other, fine).map(errorText), [
    'spec.selector: Invalid value: {"matchLabels":{"a":"c"}}: field is immutable',
  ]);
  const status = { ...fine, status: { replicas: 1, readyReplicas: 2 } };
  t.strictSame(validateStatusUpdate(deployment, status, fine).map(errorText), [
    'status.readyReplicas: Invalid value: 2: cannot be greater than status.replicas',
  ]);
  t.strictSame(validateStatusUpdate(deployment, { ...fine, status: { collisionCount: -1 } }, fine).map(errorText), [
    'status.collisionCount: Invalid value: -1: must be greater than or equal to 0',
  ]);
  t.end();
});

void t.test('adding an empty selector to the template of a DaemonSet raises its template generation', (t) => {
  const annotation = 'deprecated.daemonset.template.generation';
  const withConstraint = (constraint: Json): Json => ({
    metadata: { annotations: { [annotation]: '1' } },
    spec: { template: { spec: { topologySpreadConstraints: [constraint] } } },
  });
  const object = withConstraint({ labelSelector: {} });
  daemonSet.prepareForUpdate?.(object, withConstraint({}), {} as never);
  t.hasStrict(object, { metadata: { annotations: { [annotation]: '2' } } });
  t.end();
});
