import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { validateValue } from '../crd/value-validation.ts';
import { allKinds } from '../kinds/all-kinds.ts';
import { completeObject, gvkOf, meta, podWith, type Json } from '../kinds/testing/complete-object.ts';
import { randomValue } from '../kinds/testing/random-value.ts';
import { validateCreate, validateStatusUpdate, validateUpdate } from '../kinds/validate.ts';
import { typeNode } from '../schema/schema.ts';
import { withErrorLimit, type FieldError } from './field-error.ts';
import { newInvalid } from './status.ts';

/** True if the limit stops `validate`. */
function isStopped(validate: () => FieldError[], max: number): boolean {
  let result: FieldError[] | undefined;
  return withErrorLimit(() => (result = validate()), max) !== result;
}

void t.test('the limit counts every error of every kind', async (t) => {
  const uncounted: string[] = [];
  for (const { info } of allKinds) {
    for (let seed = 1; seed <= 10; seed++) {
      const random = seededRandom(seed);
      const next = (): Json =>
        completeObject(info, { ...(randomValue(typeNode(info.typeName), random) as Json), metadata: meta });
      const object = next();
      const old = next();
      // the update of a CRD relies on fields that every stored CRD has, but a random one may lack
      const updates = info.kind === 'CustomResourceDefinition' ? [] : [validateUpdate, validateStatusUpdate];
      for (const validate of [validateCreate, ...updates]) {
        const run = (): FieldError[] => validate(info, object, old);
        const { length } = run();
        if (length > 0 && !isStopped(run, length - 1)) uncounted.push(`${info.kind}, seed ${seed}, ${validate.name}`);
      }
    }
  }
  t.strictSame(uncounted, []);
});

void t.test('validation stops at the limit, and returns the first errors', async (t) => {
  const pod = podWith({ containers: [{ name: 'c', image: 'i', ports: Array.from({ length: 30_000 }, () => ({})) }] });
  const errors = withErrorLimit(() => validateCreate(gvkOf('Pod'), pod));
  t.equal(errors.length, 20_001);
  t.equal(errors[0]?.field, 'spec.containers[0].ports[0].containerPort');
  t.equal(validateCreate(gvkOf('Pod'), pod).length, 30_000, 'the limit ends with the call');
});

void t.test('a schema drops errors without counting them, and stops once a response is full', async (t) => {
  const list = Array.from({ length: 5000 }, () => ({ b: 1 }));
  const either = { items: { anyOf: [{ required: ['a'] }, { required: ['b'] }] } };
  t.notOk(isStopped(() => validateValue(list, either), 0));
  const three = { items: { required: ['x', 'y', 'z'] } };
  t.equal(validateValue(list, three).length, 1001);
  t.ok(isStopped(() => validateValue(list, three), 1000));
});

void t.test('a response stays small if each error repeats a long list', async (t) => {
  const scopes = Array.from({ length: 5000 }, (_, i) => `scope${i}`);
  const gvk = gvkOf('ResourceQuota');
  const quota = completeObject(gvk, { spec: { scopes } });
  const response = JSON.stringify(newInvalid(gvk, 'x', validateCreate(gvk, quota)));
  t.ok(response.length < 3_000_000, `${response.length} characters`);
  t.match(response, 'the list is truncated');
});
