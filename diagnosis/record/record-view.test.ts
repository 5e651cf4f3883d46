import t from 'tap';
import { ProblemFinder } from '../problem-finder.ts';
import { ClusterRecord } from './cluster-record.ts';
import { RecordView } from './record-view.ts';

void t.test('the diagnosis of many deleted claims reads each pod once', async (t) => {
  const record = new ClusterRecord();
  const count = 50;
  const deleted = { deletionTimestamp: '2020-01-01T00:00:00Z', finalizers: ['kubernetes.io/pvc-protection'] };
  const named = (name: string) => ({ name, namespace: 'shop', uid: name, resourceVersion: '1' });
  for (let i = 0; i < count; i++) {
    const spec = {
      nodeName: 'n',
      containers: [],
      volumes: [{ name: 'v', persistentVolumeClaim: { claimName: `data-${i}` } }],
    };
    record.put('pods', {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: named(`db-${i}`),
      spec,
      status: { phase: 'Succeeded' },
    });
    const metadata = { ...named(`data-${i}`), ...deleted };
    record.put('persistentvolumeclaims', { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata });
  }
  // oxlint-disable-next-line unbound-method -- `capture` passes `this` on
  const reads = t.capture(RecordView.prototype, 'get', RecordView.prototype.get);
  const { problems } = await new ProblemFinder(record, () => true).find('', Date.now());
  t.match(problems.map(({ cause }) => cause.why).join('\n'), /mount it: db-\d+\.$/m);
  t.equal(reads().filter(({ args }) => args[0] === 'pods').length, count);
});
