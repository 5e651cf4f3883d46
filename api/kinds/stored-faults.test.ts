import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { errorText } from '../meta/field-error.ts';
import { typeNode } from '../schema/schema.ts';
import { allKinds } from './all-kinds.ts';
import { completeObject, errorsOfNew, gvkOf, meta, podWith, type Json } from './testing/complete-object.ts';
import { randomValue } from './testing/random-value.ts';
import { validateStatusUpdate, validateSubresourceUpdate, validateUpdate } from './validate.ts';

void t.test('a finalizer can be removed from any stored object, however invalid it is', async (t) => {
  const refused: string[] = [];
  let invalidCount = 0;
  for (const { info } of allKinds.filter((kind) => kind.info.verbs.includes('update'))) {
    const metadata = { ...meta, namespace: info.namespaced ? meta.namespace : undefined };
    for (let seed = 1; seed <= 20; seed++) {
      const fields = randomValue(typeNode(info.typeName), seededRandom(seed)) as Json;
      const object = completeObject(info, { ...fields, metadata });
      const old = completeObject(info, { ...fields, metadata: { ...metadata, finalizers: ['example.com/a'] } });
      if (errorsOfNew(info, old).length > 0) invalidCount++;
      const errors = [...validateUpdate(info, object, old), ...validateStatusUpdate(info, object, old)];
      refused.push(...errors.map((error) => `${info.kind}, seed ${seed}: ${errorText(error)}`));
    }
  }
  t.strictSame(refused, []);
  t.ok(invalidCount > 500, 'most objects are invalid');
});

void t.test('a stored fault does not hide a new one', async (t) => {
  const old = podWith({ hostname: 'Not valid' });
  const changed = podWith({ hostname: 'Not valid', containers: [{ name: 'c', image: ' i' }], subdomain: 'a' });
  const fields = validateUpdate(gvkOf('Pod'), changed, old).map(({ field }) => field);
  t.strictSame(fields, ['spec.containers[0].image', 'spec']);
});

void t.test('a pod with a stored fault can be resized and debugged, but not changed otherwise', async (t) => {
  const resizePolicy = [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }];
  const podOf = (cpu: string, more: Json = {}): Json =>
    podWith({
      initContainers: [{ name: 'init', image: 'i', resizePolicy }],
      containers: [{ name: 'c', image: 'i', resources: { requests: { cpu } } }],
      ...more,
    });
  const refused = (subresource: string, pod: Json): string[] =>
    validateSubresourceUpdate(gvkOf('Pod'), subresource, pod, podOf('1')).map(({ field }) => field);
  const debugged = (name: string): Json => podOf('1', { ephemeralContainers: [{ name, image: 'i' }] });
  t.strictSame(refused('resize', podOf('2')), []);
  t.strictSame(refused('resize', podOf('2', { hostname: 'a' })), ['spec']);
  t.strictSame(refused('ephemeralcontainers', debugged('debug')), []);
  t.strictSame(refused('ephemeralcontainers', debugged('c')), ['spec.ephemeralContainers[0].name']);
});
