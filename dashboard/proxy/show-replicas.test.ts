import t from 'tap';
import type { ReplicasView } from '../../diagnosis/model/replicas.ts';
import { rememberReplicas } from './show-replicas.ts';

void t.test('after a failed read, the earlier view of the replicas is not shown as current', async (t) => {
  const view: ReplicasView = { replicas: [], halted: [], elections: [], holders: {}, actions: [] };
  const answers = [() => Promise.resolve(view), () => Promise.reject(new Error('another cluster uses its ports'))];
  const known = rememberReplicas({ read: () => answers.shift()!(), act: () => Promise.resolve() });
  await known.read();
  t.equal(known.latest(), view);
  await t.rejects(known.read(), /another cluster/);
  t.equal(known.latest(), undefined);
});
