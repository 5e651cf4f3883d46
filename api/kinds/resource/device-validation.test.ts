import t from 'tap';
import type { FieldError } from '../../meta/field-error.ts';
import { completeObject, gvkOf, type Json } from '../testing/complete-object.ts';
import { validateCreate, validateSubresourceUpdate } from '../validate.ts';

interface Subject {
  readonly kind: string;
  readonly fields: Json;
}

const id = { driver: 'x.io', pool: 'p', device: 'd' };
const spec = { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'c' } }] } };
const pool = { name: 'p', resourceSliceCount: 1 };
const slice = (device: Json): Subject => ({
  kind: 'ResourceSlice',
  fields: { spec: { driver: 'x.io', nodeName: 'n', pool, devices: [{ name: 'd', ...device }] } },
});
const binding = (bindingConditions: string[], bindingFailureConditions: string[]): Subject =>
  slice({ bindingConditions, bindingFailureConditions });
const template = (metadata: Json): Subject => ({ kind: 'ResourceClaimTemplate', fields: { spec: { metadata, spec } } });
const matching = (matchAttribute: string): Subject => ({
  kind: 'ResourceClaimTemplate',
  fields: { spec: { spec: { devices: { ...spec.devices, constraints: [{ matchAttribute }] } } } },
});
function claim(report: Json, shareID?: string): Subject {
  const allocation = { devices: { results: [{ request: 'r', ...id, shareID }] } };
  return { kind: 'ResourceClaim', fields: { spec, status: { allocation, devices: [{ ...id, shareID, ...report }] } } };
}
const ips = (...list: string[]): Subject => claim({ networkData: { ips: list } });

/** Each case lists the last part of each field that is refused. */
const cases: Record<string, [Subject, ...string[]]> = {
  'unusual attribute names': [slice({ attributes: { 'X.io/a': { int: 1 }, 'a/b/c': { int: 1 } } })],
  'both kinds of binding conditions': [binding(['x.io/a'], ['b'])],
  'binding conditions alone': [binding(['a'], []), 'bindingFailureConditions'],
  'failure conditions alone': [binding([], ['a']), 'bindingConditions'],
  'overlapping binding conditions': [binding(['a'], ['a']), 'bindingFailureConditions[0]'],
  'an invalid binding condition': [binding(['a b'], ['c']), 'bindingConditions[0]'],
  'five binding conditions': [binding(['a', 'b', 'c', 'd', 'e'], ['z']), 'bindingConditions'],
  'a template with labels': [template({ labels: { a: 'b' }, creationTimestamp: null })],
  'a template with a name and finalizers': [template({ name: 'a', finalizers: ['a/b'] }), 'finalizers', 'name'],
  'a constraint on an attribute': [matching('x.io/numa_node')],
  'a constraint on an invalid attribute name': [matching('x.io/numa-node'), 'matchAttribute'],
  'a constraint with an empty domain': [matching('/a'), 'matchAttribute'],
  'addresses of interfaces': [ips('10.0.0.1/24', '2001:db8::1/64')],
  'an address without a prefix length': [ips('10.0.0.1'), 'ips[0]'],
  'non-canonical addresses': [ips('010.0.0.1/24', '2001:DB8::1/64', '::ffff:a00:1/120'), 'ips[0]', 'ips[1]', 'ips[2]'],
  'a duplicate address': [ips('1.1.1.1/8', '1.1.1.1/8'), 'ips[1]'],
  'a long interface name': [claim({ networkData: { interfaceName: 'a'.repeat(257) } }), 'interfaceName'],
  'an incomplete condition': [claim({ conditions: [{ type: 'A', status: 'True' }] }), 'lastTransitionTime', 'reason'],
  'null as data': [claim({ data: null })],
  'a list as data': [claim({ data: [1] }), 'data'],
  'too much data': [claim({ data: { a: 'a'.repeat(11_000) } }), 'data'],
  'a UUID as shareID': [claim({}, '11111111-1111-1111-1111-111111111111')],
  'another shareID': [claim({}, 'x'), 'shareID'],
};

const fieldsOf = (errors: FieldError[]): string[] => errors.map(({ field }) => field.split('.').at(-1) ?? '').sort();

for (const [name, [{ kind, fields }, ...refused]] of Object.entries(cases)) {
  void t.test(`${kind}: ${name} is checked when it is new, but not once it is stored`, (t) => {
    const gvk = gvkOf(kind, 'resource.k8s.io');
    const namespace = kind === 'ResourceSlice' ? undefined : 'default';
    const object = completeObject(gvk, fields, { name: 'x', namespace, resourceVersion: '1' });
    const subresource = kind === 'ResourceClaim' ? 'status' : '';
    const update = (old: Json): FieldError[] => validateSubresourceUpdate(gvk, subresource, object, old);
    t.strictSame(fieldsOf(subresource ? update({ ...object, status: {} }) : validateCreate(gvk, object)), refused);
    t.strictSame(update(object), []);
    t.end();
  });
}
