import t from 'tap';
import { objectLines } from './report.ts';

void t.test('objectLines shows the status first, leaves out managedFields, and truncates long objects', (t) => {
  const object = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web', managedFields: [] },
    spec: {},
    status: { a: 1 },
  };
  t.equal(
    objectLines(object).join('\n'),
    'apiVersion: v1\nkind: Pod\nmetadata:\n  name: web\nstatus:\n  a: 1\nspec: {}',
  );
  const long = { ...object, data: Object.fromEntries(Array.from({ length: 200 }, (_, i) => [`key${i}`, i])) };
  t.match(objectLines(long).join('\n'), /\n… and 148 more lines$/);
  t.end();
});
