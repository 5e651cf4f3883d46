import { strict as assert } from 'node:assert';
import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { missing } from './condition.ts';
import { TestKit } from './test-kit.ts';
import type { Condition } from './types.ts';

const deployment = {
  metadata: { generation: 2 },
  spec: { replicas: 3, template: { spec: { containers: [{ name: 'web', image: 'web:1' }, { name: 'log' }] } } },
  status: {
    observedGeneration: 2,
    readyReplicas: 1,
    conditions: [
      { type: 'Progressing', status: 'True' },
      { type: 'Available', status: 'False', reason: 'Few', message: 'not enough pods' },
      { type: 'Old', status: 'True', observedGeneration: 1 },
    ],
  },
};

const cases: Readonly<Record<string, readonly [condition: Condition<never>, why: string | RegExp | undefined]>> = {
  'a true condition': ['progressing', undefined],
  'a false condition': ['Available', 'Available is False (Few: not enough pods)'],
  'a condition that should be false': ['Available=false', undefined],
  'an absent condition': ['Ready', 'it has no condition Ready, only Progressing, Available, Old'],
  'a condition of an earlier generation': ['Old', 'Old is True for generation 1, but the object is at generation 2'],
  'a partial object that matches': [{ spec: { template: { spec: { containers: [{ name: 'log' }] } } } }, undefined],
  'an absent field': [{ metadata: { deletionTimestamp: null } }, undefined],
  'an absent label, if no label is left': [{ metadata: { labels: { paused: null } } }, undefined],
  'a wanted label, if there is none': [{ metadata: { labels: { paused: null, app: 'web' } } }, /is absent/],
  'any labels, if there are none': [{ metadata: { labels: {} } }, 'metadata.labels is absent, expected {}'],
  'fields that differ': [
    { status: { readyReplicas: 3, phase: 'Up' }, spec: { replicas: null } },
    'status.readyReplicas is 1, expected 3\nstatus.phase is absent, expected "Up"\nspec.replicas is 3, expected none',
  ],
  'a list that lacks the expected element': [
    { spec: { template: { spec: { containers: [{ name: 'db' }] } } } },
    /^spec\.template\.spec\.containers is \[.*expected it to contain \{"name":"db"\}$/,
  ],
  'an empty list and an absent one': [{ metadata: { finalizers: [] } }, undefined],
  'an empty list and one with elements': [
    { status: { conditions: [] } },
    /^status\.conditions is \[.*, expected \[\]$/,
  ],
  'an empty list and a number': [{ spec: { replicas: [] } }, 'spec.replicas is 3, expected []'],
  'a function that returns false': [() => false, /^this is not true: \(/],
  'a function that throws': [({ spec }: typeof deployment) => assert.equal(spec.replicas, 4), /^Expected.*\n\n3 !== 4/],
};

for (const [name, [condition, why]] of Object.entries(cases)) {
  void t.test(`missing() says what is unmet, if anything, for ${name}`, async (t) => {
    const found = await missing(deployment, condition);
    if (why instanceof RegExp) t.match(found, why);
    else t.equal(found, why);
  });
}

void t.test('a list matches if it has the given elements, and an empty pattern only if it has none', async (t) => {
  const random = seededRandom(1);
  const someNames = (): string[] => ['a', 'b', 'c'].filter(() => random.next() < 0.4);
  const objectWith = (args: string[] | undefined): object => ({ spec: { containers: [{ name: 'web', args }] } });
  for (let round = 0; round < 100; round++) {
    const actual = random.next() < 0.2 ? undefined : someNames();
    const wanted = someNames().reverse();
    const matches = wanted.length === 0 ? !actual?.length : wanted.every((name) => actual?.includes(name));
    const why = await missing(objectWith(actual), objectWith(wanted));
    t.equal(why === undefined, matches, JSON.stringify({ actual, wanted }));
  }
});

void t.test('waitFor and waitUntil time out if the condition function never settles', async (t) => {
  const kit = new TestKit(({ call }) => Promise.resolve(call === 'observe' ? { object: deployment } : ''));
  const never = () => new Promise<boolean>(() => {});
  await Promise.all([
    t.rejects(kit.waitFor('deployment/web', never, { timeoutMs: 10 }), /after 10 ms: the function has not returned/),
    t.rejects(kit.waitUntil(never, { timeoutMs: 10 }), /within 10 ms: the function has not returned/),
  ]);
});

void t.test('a wait refuses a timeout that is not a number', async (t) => {
  const kit = new TestKit(() => Promise.resolve({ object: deployment }));
  for (const timeoutMs of ['30s', '5 min', Number.NaN] as number[]) {
    await t.rejects(kit.waitFor('deployment/web', 'Progressing', { timeoutMs }), /timeoutMs must be a number/);
    await t.rejects(
      kit.waitUntil(() => true, { timeoutMs }),
      /timeoutMs must be a number/,
    );
  }
});

void t.test('waitFor refuses a condition that no object can meet', async (t) => {
  const kit = new TestKit(({ call }) => Promise.resolve(call === 'observe' ? { object: deployment } : ''));
  const wait = (condition: unknown) => kit.waitFor('deployment/web', condition as object, { timeoutMs: 0 });
  await t.rejects(wait(undefined), /needs a condition such as 'Ready'/);
  await t.rejects(wait({ status: { conditions: [{ message: /pods/ }] } }), /plain values, but "message" is \/pods\//);
  await t.rejects(wait({ spec: { replicas: (count: number) => count > 2 } }), /but "replicas" is \[Function/);
});

void t.test('missing() hides the values of a Secret, but not its other fields', async (t) => {
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': '{"stringData":{"tls.key":"key"}}' };
  const secret = { kind: 'Secret', metadata: { annotations }, type: 'Opaque', data: { 'tls.key': 'a2V5' } };
  const wanted = { type: 'tls', data: { 'tls.key': 'bmV3', user: 'bWU=' }, metadata: { annotations: null } };
  t.strictSame((await missing(secret, wanted))?.split('\n'), [
    'type is "Opaque", expected "tls"',
    'data["tls.key"] is (hidden), expected (hidden)',
    'data.user is absent, expected (hidden)',
    'metadata.annotations is (hidden), expected none',
  ]);
  t.equal(await missing(secret, { data: null }), 'data is (hidden), expected none');
});

void t.test('`conditions: null`, as Go writes a nil list, counts as no conditions', async (t) => {
  t.equal(await missing({ status: { conditions: null } }, 'Ready'), 'it has no condition Ready');
});
