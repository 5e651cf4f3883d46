import t from 'tap';
import { labelFrom } from './kubelet.ts';

void t.test('labelFrom reads --node-labels as the kubelet does, and refuses labels that no node can have', (t) => {
  t.strictSame(['a=b', 'a = b', 'a=', 'a'].map(labelFrom), [
    ['a', 'b'],
    ['a', 'b'],
    ['a', ''],
    ['a', ''],
  ]);
  for (const item of ['a b=c', 'a=b c', 'a=b=c', '=b']) t.throws(() => labelFrom(item), /is invalid: /, item);
  t.end();
});
