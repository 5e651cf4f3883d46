import t from 'tap';
import { excerptOf, yamlOf } from './yaml-lines.ts';

const object = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'a', managedFields: [{ manager: 'kubectl' }] },
  data: { color: 'red', size: 'M' },
};

void t.test('the YAML of an object leaves out managedFields', (t) => {
  t.equal(yamlOf(object), 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndata:\n  color: red\n  size: M\n');
  const marked = excerptOf(object, 'data.color').filter(({ isMarked }) => isMarked);
  t.strictSame(marked, [{ number: 6, text: '  color: red', isMarked: true }]);
  t.end();
});
