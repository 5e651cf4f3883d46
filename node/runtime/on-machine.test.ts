import t from 'tap';
import { onMachine } from './on-machine.ts';

void t.test('onMachine rewrites only paths in the kubelet’s folder', (t) => {
  const folder = '/data/$&/node-2/kubelet';
  t.equal(onMachine("open '/var/lib/kubelet/a', /var/lib/kubelet", folder), `open '${folder}/a', ${folder}`);
  for (const other of ['/host/var/lib/kubelet/a', '/var/lib/kubelet-2']) t.equal(onMachine(other, folder), other);
  t.equal(onMachine('/var/lib/kubelet/a'), '/var/lib/kubelet/a', 'a kubelet outside a node keeps its paths');
  t.end();
});
