import t from 'tap';
import type { ClusterView } from '../../diagnosis/model/causes/cluster-view.ts';
import { networkTables } from './network-tables.ts';

void t.test("an endpoint links to the pod in its targetRef's namespace", async (t) => {
  const endpoints = ['data', undefined].map((namespace, i) => ({
    addresses: [`10.0.0.${i}`],
    targetRef: { kind: 'Pod', namespace, name: 'db-0' },
  }));
  const service = { metadata: { namespace: 'shop', name: 'db' } };
  const ports = [{ protocol: 'TCP' }];
  const cluster = { knows: () => false } as unknown as ClusterView;
  const [table] = networkTables('services', service, [{ addressType: 'IPv4', endpoints, ports }], cluster);
  t.equal(table?.rows[0]?.texts[0], 'any/TCP', 'a port without a number stands for all ports');
  t.strictSame(
    table?.rows.map(({ link }) => link?.namespace),
    ['data', 'shop'],
  );
});
