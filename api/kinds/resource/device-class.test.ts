import t from 'tap';
import { validateCreate, validateUpdate } from '../validate.ts';

const gvk = { group: 'resource.k8s.io', version: 'v1', kind: 'DeviceClass' };
const refused = ['must be a valid extended resource name'];
const cases: readonly (readonly [title: string, name: string, details: readonly string[]])[] = [
  ['a name with a domain', 'example.com/gpu', []],
  ['no domain', 'gpu', ["a name must be a domain-prefixed path, such as 'example.com/my-prop'"]],
  ['the name of a quota', 'requests.example.com/gpu', refused],
  ['the domain kubernetes.io', 'kubernetes.io/gpu', refused],
  ['a domain that ends in kubernetes.io', 'mykubernetes.io/gpu', refused],
  ['a domain that is too long for a quota', `${'a.'.repeat(124)}com/gpu`, refused],
];

void t.test("a DeviceClass's extendedResourceName must be a name that pods can request", async (t) => {
  for (const [title, extendedResourceName, details] of cases) {
    const errors = validateCreate(gvk, { metadata: { name: 'gpus' }, spec: { extendedResourceName } });
    t.strictSame(
      errors.map(({ detail }) => detail),
      details,
      title,
    );
    const stored = { metadata: { name: 'gpus', resourceVersion: '1' }, spec: { extendedResourceName } };
    t.strictSame(validateUpdate(gvk, stored, stored), [], `${title}: an update may keep it`);
  }
});
