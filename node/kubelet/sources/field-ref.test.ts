import t from 'tap';
import { fieldValue, resourceValue } from './field-ref.ts';

void t.test('an absent label is empty, even if all JavaScript objects have a property of that name', async (t) => {
  const pod = { metadata: { labels: { app: 'web' } } };
  const label = (name: string) =>
    fieldValue(`metadata.labels['${name}']`, pod, { name: 'n', ips: [], allocatable: {} }, []);
  t.strictSame(['app', 'tier', 'constructor', 'toString'].map(label), ['web', '', '', '']);
});

void t.test('the downward API quotes annotations as Go does, and sorts them by key', (t) => {
  const pod = { metadata: { annotations: { b: 'x\u0001\u00a0é', a: '"q"\n' } } };
  const lines = fieldValue('metadata.annotations', pod, { name: 'n', ips: [], allocatable: {} }, []).split('\n');
  t.strictSame(lines, [String.raw`a="\"q\"\n"`, String.raw`b="x\x01\u00a0é"`]);
  t.end();
});

void t.test('spec.host is an old name of spec.nodeName', async (t) => {
  t.equal(fieldValue('spec.host', {}, { name: 'n', ips: [], allocatable: {} }, []), 'n');
});

void t.test('a missing limit is the node’s allocatable amount, except for huge pages', (t) => {
  const node = { name: 'n', ips: [], allocatable: { memory: '1Ki', 'hugepages-2Mi': '1Gi' } };
  const limitOf = (name: string) => resourceValue({ resource: `limits.${name}` }, {}, { name: 'c' }, node);
  t.strictSame(['memory', 'hugepages-2Mi'].map(limitOf), ['1024', '0']);
  t.end();
});
