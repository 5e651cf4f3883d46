import t from 'tap';
import { seededRandom, type Random } from '../base/random.ts';
import { ago, objectOf, ownedBy, problemsIn } from './testing/problems-in.ts';

const pick = <T>(random: Random, values: readonly T[]): T => values[random.below(values.length)]!;

/** Replaces some parts of `value` with values of other types. */
function distorted(random: Random, value: unknown): unknown {
  if (random.below(7) === 0) return pick(random, [null, 7, true, 'x', [], {}, [null], { a: 1 }]);
  if (Array.isArray(value)) return value.map((item) => distorted(random, item));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, distorted(random, item)]));
}

const labels = { app: 'web' };
const podSpec = { containers: [{ name: 'main', image: 'web:1' }] };
const template = { metadata: { labels }, spec: podSpec };
const waiting = { name: 'main', restartCount: 0, state: { waiting: { reason: 'ErrImagePull', message: 'not found' } } };

function customObject(random: Random, kind: string, name: string) {
  const [type, status] = pick(random, [
    ['Ready', 'False'],
    ['Degraded', 'True'],
  ]);
  const conditions = [{ type, status, reason: 'Broken', message: 'no disk', lastTransitionTime: ago(600) }];
  const deleted = { deletionTimestamp: ago(900) };
  const spec = { replicas: random.below(2), selector: { matchLabels: labels }, template, ...podSpec };
  return objectOf(`example.com/v1/${kind}`, name, {
    metadata: pick(random, [{}, {}, deleted, { ...deleted, finalizers: ['example.com/keep'] }]),
    spec: distorted(random, spec) as object,
    status: distorted(random, { conditions, phase: 'Failed', message: 'no disk', readyReplicas: 0 }) as object,
  });
}

void t.test('a custom resource of any shape gives readable problems, and hides no others', async (t) => {
  const failures = new Map<string, number>();
  for (let seed = 0; seed < 500; seed++) {
    const random = seededRandom(seed);
    const kind = pick(random, ['Shop', 'Shop', 'Job', 'Service', 'Node', 'Deployment', 'Pod']);
    const pod = (name: string, metadata: object) =>
      objectOf('v1/Pod', name, { metadata, spec: podSpec, status: { phase: 'Pending', containerStatuses: [waiting] } });
    const objects = [
      objectOf('apiextensions.k8s.io/v1/CustomResourceDefinition', `${kind.toLowerCase()}s.example.com`),
      customObject(random, kind, 'a'),
      customObject(random, kind, 'b'),
      pod('a-0', ownedBy(kind, 'a')),
      pod('bystander', {}),
      objectOf('v1/Service', 'web', { spec: { selector: labels, ports: [{ port: 80 }] } }),
    ];
    const text = await problemsIn(objects).then(JSON.stringify, (error: Error) => error.stack ?? '');
    const flaw = text.includes('bystander') ? /.{40}(\[object |undefined|NaN|TypeError).{60}/.exec(text)?.[0] : text;
    if (flaw !== undefined) failures.set(flaw.slice(0, 300), seed);
  }
  t.strictSame([...failures], []);
});
