import t from 'tap';
import type { KubeObject } from '../../../client/types.ts';
import type { OperatorAction, Run, Write } from '../run.ts';
import { fieldsOf } from './fields.ts';
import { parseIgnored } from './ignored.ts';
import { casesOf } from './cases.ts';
import { differencesOf, referenceOf, describeUncomparedFields, type StepRange } from './reference.ts';
import { isSignificant, namedOf, noNaming, stateOf } from './state.ts';
import { unhealthy } from './unhealthy.ts';

const object = (kind: string, name: string, rest: object = {}, metadata: object = {}): KubeObject => ({
  kind,
  metadata: { name, namespace: 'default', ...metadata },
  ...rest,
});

/** Builds a run with a single step, after which these objects exist. */
function runOf(objects: readonly KubeObject[], more: Partial<Run> = {}): Run {
  const outcome = { restless: [], turns: { Shop: 1 }, reactionMs: 0, pauseMs: 0 };
  const steps = [[], objects].map((all) => ({ ...outcome, objects: all }));
  const flags = { electsLeader: false, listens: false, injected: [], failedRequests: [], errorLines: [] };
  return { steps, writes: [], acts: [], created: objects.map(namedOf), watched: [], durationMs: 0, ...flags, ...more };
}

const secret = (password: string) => object('Secret', 'a', { data: { password } });
const generated = (suffix: string) => object('Job', `job-${suffix}`, {}, { generateName: 'job-', uid: `u${suffix}` });
const shop = (status: object) => object('Shop', 'a', { status });
function replica(hash: string, hostname: string): KubeObject[] {
  const labels = { 'pod-template-hash': hash };
  const owner = { name: `web-${hash}`, uid: `u${hash}` };
  const metadata = { generateName: `${owner.name}-`, labels, ownerReferences: [owner] };
  return [
    object('ReplicaSet', owner.name, {}, { ...owner, labels }),
    object('Pod', `${owner.name}-x7k2p`, { spec: { hostname } }, metadata),
  ];
}
const deletion: OperatorAction = { ...namedOf(secret('')), step: 1, what: 'deleted' };

type Case = [first: KubeObject[], second: KubeObject[], got: KubeObject[], texts: string[], acts?: OperatorAction[]];
const cases: Record<string, Case> = {
  'a value that differs between clean runs is not compared': [[secret('x')], [secret('y')], [secret('z')], []],
  'a value that differs between clean runs must still be present': [
    [secret('x')],
    [secret('y')],
    [object('Secret', 'a')],
    ['Secret a has data.password absent instead of a secret value'],
  ],
  'a random value must not be empty': [
    [secret('x')],
    [secret('y')],
    [secret('')],
    ['Secret a has data.password "" instead of a secret value'],
  ],
  "the hash of a Deployment's template may differ": [replica('h1', 'x'), replica('h1', 'x'), replica('h2', 'x'), []],
  'a pod of another template is reported with the field that differs': [
    replica('h1', 'x'),
    replica('h1', 'x'),
    replica('h2', 'y'),
    ['Pod web-* has spec.hostname "y" instead of "x"'],
  ],
  'a missing object is reported': [[secret('x')], [secret('x')], [], ['Secret a is never created']],
  'a reference to a generated name may differ': [
    [generated('aaaaa'), shop({ job: 'job-aaaaa' })],
    [generated('aaaaa'), shop({ job: 'job-aaaaa' })],
    [generated('ccccc'), shop({ job: 'job-ccccc' })],
    [],
  ],
  'an extra object with a generated name is reported': [
    [object('Job', 'run-1f')],
    [object('Job', 'run-1e')],
    [object('Job', 'run-77'), object('Job', 'run-88')],
    ['Job run-* exists 2 times instead of 1'],
  ],
  'timestamps and the order of a list may differ': [
    [shop({ at: 1_798_257_739, names: ['a', 'b'] })],
    [shop({ at: 1_798_257_739, names: ['a', 'b'] })],
    [shop({ at: 1_798_257_800, names: ['b', 'a'] })],
    [],
  ],
  'an ignored field': [[shop({ tries: { all: 1 } })], [shop({ tries: { all: 1 } })], [shop({ tries: { all: 2 } })], []],
  'deleting a needed object is reported, even if it is recreated': [
    [secret('x')],
    [secret('x')],
    [secret('x')],
    ['Secret a is deleted, although it is still needed'],
    [deletion],
  ],
  'deleting an object that is not needed is accepted': [[], [], [], [], [deletion]],
};

for (const [name, [first, second, got, texts, acts = []]] of Object.entries(cases)) {
  void t.test(`differencesOf: ${name}`, async (t) => {
    const ignored = parseIgnored(['# comment', '', 'shop status.tries\r'], 'ignore.txt');
    const reference = referenceOf([runOf(first), runOf(second)], ignored);
    const found = differencesOf(reference, [{ from: 1, to: 1 }], got, runOf(got, { acts }));
    t.strictSame(
      found.map(({ text }) => text),
      texts,
    );
  });
}

void t.test('differencesOf: a missed step’s object may be absent once a later step supersedes it', async (t) => {
  const old = object('Job', 'migrate-1');
  const current = object('Job', 'migrate-2');
  const clean = runOf([old, secret('x')]);
  const later = runOf([old, current, secret('x')]).steps[1];
  const run = { ...clean, steps: [...clean.steps, later, later] };
  const texts = (...ranges: StepRange[]): string[] =>
    differencesOf(referenceOf([run, run], []), ranges, [current], runOf([current])).map(({ text }) => text);
  t.strictSame(texts({ from: 1, to: 2 }), ['Secret a is never created']);
  t.strictSame(texts({ from: 1, to: 2 }, { from: 3, to: 3 }), ['Secret a is never created'], 'the Job may stay absent');
  t.strictSame(texts({ from: 2, to: 2 }), ['Job migrate-1 is never created', 'Secret a is never created']);
});

void t.test('fieldsOf names list elements by their key, and replaces times with a placeholder', async (t) => {
  const fields = fieldsOf(shop({ conditions: [{ type: 'Ready', at: '2026-01-02T03:04:05Z' }] }));
  t.strictSame(Object.fromEntries(fields), {
    'status.conditions[Ready].type': '"Ready"',
    'status.conditions[Ready].at': '"<time>"',
  });
});

void t.test('parseIgnored names the line that it cannot read', async (t) => {
  t.throws(() => parseIgnored(['', 'Shop a b'], 'ignore.txt'), /ignore\.txt:2: write KIND/);
});

void t.test('unhealthy names pods that are not ready, and objects that are stuck in deletion', async (t) => {
  const pod = object('Pod', 'a', { status: { conditions: [{ type: 'PodScheduled', message: 'no node fits' }] } });
  const stuck = object('Shop', 'a', {}, { deletionTimestamp: '2026-01-02T03:04:05Z', finalizers: ['x'] });
  t.strictSame(unhealthy([pod, stuck, secret('x')]), [
    'Pod a is not ready: no node fits',
    'Shop a is stuck in deletion; its finalizers are x',
  ]);
});

void t.test(
  'casesOf yields conflict, old-state and second-leader faults only if they can affect the operator',
  async (t) => {
    const types = (isConditional: boolean, electsLeader: boolean, allowsOld: boolean): string[] => {
      const write: Write = {
        ...namedOf(shop({})),
        step: 1,
        verb: 'patch',
        resource: 'shops',
        subresource: '',
        isConditional,
        paths: [],
      };
      const run = runOf([], {
        writes: [write],
        electsLeader,
        watched: [{ resource: 'shops', kind: 'Shop', allowsOld }],
      });
      const cases = casesOf([run, run], [{ name: '01-apply.yaml', action: 'apply', objects: [] }], noNaming);
      return [...new Set(cases.map(({ fault }) => fault.type))].sort();
    };
    const always = ['crash', 'down', 'lost', 'missed', 'refused', 'stale', 'throttled'];
    t.strictSame(types(false, false, false), always);
    t.strictSame(types(true, true, true), [...always, 'conflict', 'old-state', 'second-leader'].sort());
  },
);

void t.test('a crash case’s text names the field that the preceding write changes', async (t) => {
  const patch = { ...namedOf(shop({})), step: 1, verb: 'patch', resource: 'shops', subresource: '' };
  const changes = [['metadata.finalizers'], ['status.observedGeneration', 'spec.size', 'spec.color']];
  const run = runOf([], { writes: changes.map((paths) => ({ ...patch, isConditional: false, paths })) });
  t.strictSame(
    casesOf([run, run], [], noNaming).flatMap(({ fault, text }) => (fault.type === 'crash' ? [text] : [])),
    [
      'after a crash that follows the patch of Shop a (metadata.finalizers)',
      'after a crash that follows the second patch of Shop a (spec.size, …)',
    ],
  );
});

void t.test('describeUncomparedFields names the fields that differ between clean runs, except passwords', async (t) => {
  const lines = (...runs: KubeObject[][]): string[] =>
    describeUncomparedFields(
      referenceOf(
        runs.map((objects) => runOf(objects)),
        [],
      ),
    );
  t.strictSame(lines([secret('a')], [secret('b')]), []);
  t.strictSame(lines([secret('a'), shop({ size: 1 })], [secret('b'), shop({ size: 2 })]).slice(1), [
    '  Shop a status.size',
  ]);
});

void t.test(
  'the top old-state case replays the stale state in which the operator deleted an object that is needed later',
  async (t) => {
    const claim = object('PersistentVolumeClaim', 'data');
    const watched = ['Shop', 'Pod'].map((kind) => ({ resource: kind.toLowerCase(), kind, allowsOld: true }));
    const best = (deletingStep: number, ...states: [turns: number, objects: KubeObject[]][]): string | undefined => {
      const [start] = runOf([]).steps;
      const outcomes = states.map(([turns, objects]) => ({ ...start!, objects, turns: { Shop: turns, Pod: 1 } }));
      const acts: OperatorAction[] = [{ ...namedOf(claim), step: deletingStep, what: 'deleted' }];
      const run = runOf([], { steps: [start, ...outcomes], acts, watched });
      const objects = [{ apiVersion: 'example.test/v1', kind: 'Shop', metadata: { name: 'a' } }];
      const steps = states.map(() => ({ name: '', action: 'apply' as const, objects }));
      return casesOf([run, run], steps, noNaming).find(({ fault }) => fault.type === 'old-state')?.id;
    };
    const whole = [shop({}), claim];
    t.equal(best(2, [2, whole], [2, []], [2, whole]), 'old-state:3:shop:2.1', 'delete and create again');
    t.equal(best(2, [2, whole], [1, [shop({})]], [1, whole]), 'old-state:3:shop:2', 'scale down and up');
    t.equal(best(2, [2, whole], [1, whole]), 'old-state:2:shop:1', 'replace');
  },
);

void t.test('fieldsOf does not mistake sizes and limits for Unix times', async (t) => {
  const textOf = (value: number) => fieldsOf(shop({ value })).get('status.value');
  for (const size of [2e9, 1.8e12, 2 ** 31, 2 ** 31 - 1, 2000 * 2 ** 20, 2 ** 41]) t.equal(textOf(size), String(size));
  for (const unit of [1, 1e3, 1e6, 1e9]) t.equal(textOf(1_798_458_368 * unit), '<time>');
});

void t.test('a custom resource is not judged as the built-in kind of the same name', async (t) => {
  const custom = (kind: string) => object(kind, 'a', { apiVersion: 'example.test/v1', status: { url: 'x' } });
  t.equal(fieldsOf(custom('Service')).get('status.url'), '"x"');
  for (const kind of ['Event', 'IPAddress', 'Lease']) t.ok(isSignificant(custom(kind)), kind);
  t.notOk(isSignificant(object('Lease', 'a', { apiVersion: 'coordination.k8s.io/v1' })));
  t.equal(stateOf([custom('Node')], noNaming, new Set()).size, 1);
  t.strictSame(unhealthy([custom('Pod')]), []);
});

void t.test('a custom and a built-in object of the same kind and name are judged separately', async (t) => {
  const builtIn = (owner: string) => object('Service', 'a', { apiVersion: 'v1' }, { labels: { owner } });
  const custom = (owner: string) => ({ ...builtIn(owner), apiVersion: 'example.test/v1' });
  const texts = (clean: KubeObject[][], got: KubeObject[], acts: OperatorAction[] = [], rule = ''): string[] => {
    const runs = clean.map((objects) => runOf(objects));
    const reference = referenceOf(runs, parseIgnored([rule], 'ignore.txt'));
    return differencesOf(reference, [{ from: 1, to: 1 }], got, runOf(got, { acts })).map(({ text }) => text);
  };
  const clean = ['1', '2'].map((random) => [custom('x'), builtIn(random)]);
  const wrong = [custom('y'), builtIn('3')];
  t.strictSame(texts(clean, wrong), ['Service.example.test a has metadata.labels.owner "y" instead of "x"']);
  for (const rule of ['Service/a metadata.labels', 'Service.example.test/a'])
    t.strictSame(texts(clean, wrong, [], rule), [], rule);
  const alone = [custom('x')];
  t.strictSame(texts([alone, alone], alone, [{ ...deletion, ...namedOf(builtIn('1')) }]), [], 'a harmless deletion');
});

void t.test('a new value in a Secret is accepted if its field is ignored', async (t) => {
  const count = (rule: string): number => {
    const reference = referenceOf([runOf([secret('x')]), runOf([secret('y')])], parseIgnored([rule], 'ignore.txt'));
    const got = [secret('z')];
    const run = runOf(got, { acts: [{ ...deletion, what: 'rekeyed' }] });
    return differencesOf(reference, [{ from: 1, to: 1 }], got, run).length;
  };
  t.equal(count('Secret/a data.other'), 1);
  t.equal(count('Secret/a data.password'), 0);
});
