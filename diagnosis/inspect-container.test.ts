import t from 'tap';
import type { Pod } from '../api/types/core-v1.ts';
import type { KubeClient } from '../client/types.ts';
import { inspectContainer } from './inspect-container.ts';
import { ClusterRecord } from './record/cluster-record.ts';
import { RecordView } from './record/record-view.ts';

void t.test('inspectContainer hides the values of all Secrets, however many the container uses', async (t) => {
  const names = Array.from({ length: 25 }, (_, i) => `source-${i}`);
  const envFrom = names.flatMap((name) => [{ configMapRef: { name } }, { secretRef: { name } }]);
  const pod: Pod = { metadata: { name: 'web', namespace: 'shop' }, spec: { containers: [{ name: 'web', envFrom }] } };
  const request = (_method: string, path: string) =>
    Promise.resolve({ data: { key: btoa(`password-of-${path.split('/').at(-1)}`) } });
  const { lines } = await inspectContainer(
    { request } as unknown as KubeClient,
    new RecordView(new ClusterRecord(), () => true, 0),
    pod,
    { log: { container: 'web', previous: false } },
    names.map((name) => `using password-of-${name}`),
  );
  t.strictSame(
    lines,
    names.map(() => 'using (hidden)'),
  );
});
