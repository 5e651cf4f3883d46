import t from 'tap';
import type { Service } from '../../../api/types/core-v1.ts';
import { MemoryEtcd } from '../../testing/memory-etcd.ts';
import { startTestServer } from '../../../testing/api-server.ts';

const services = '/api/v1/namespaces/default/services';

void t.test('node ports are allocated as by kube-apiserver', async (t) => {
  const etcd = new MemoryEtcd();
  const wide = await startTestServer({ etcdClient: etcd.client() });
  const narrow = await startTestServer({ etcdClient: etcd.client(), serviceNodePorts: { first: 31000, last: 31100 } });
  t.teardown(() => Promise.all([wide.stop(), narrow.stop()]));
  const create = async (name: string, nodePort?: number): Promise<Service> => {
    const ports = [
      { name: 'tcp', port: 53 },
      { name: 'udp', port: 53, protocol: 'UDP', nodePort },
      { name: 'other', port: 80 },
    ];
    const body = { metadata: { name }, spec: { type: 'NodePort', ports } };
    return (await wide.admin.request('POST', services, { body })).json;
  };
  const nodePortsOf = ({ spec }: Service) => spec!.ports!.map(({ nodePort }) => nodePort);

  const requested = await create('requested', 30001);
  t.strictSame(nodePortsOf(requested).slice(0, 2), [30001, 30001], 'TCP takes the node port that UDP has requested');
  const [tcp, udp, other] = nodePortsOf(await create('free'));
  t.strictSame([tcp === udp, tcp === other], [true, false], 'only equal port numbers share a node port');
  const ports = [
    { name: 'tcp', port: 53, nodePort: 30002 },
    { name: 'udp', port: 54, protocol: 'UDP', nodePort: 30002 },
  ];
  const shared = { metadata: { name: 'shared' }, spec: { type: 'NodePort', ports } };
  t.match((await wide.admin.request('POST', services, { body: shared })).text, /ports\[1].nodePort.*already allocated/);

  const labelled = { ...requested, metadata: { ...requested.metadata, labels: { a: 'b' } } };
  const kept = await narrow.admin.request('PUT', `${services}/requested`, { body: labelled });
  t.equal(kept.status, 200, 'a Service keeps its node ports after the range was narrowed');
  const changed = kept.json as Service;
  changed.spec!.ports![2]!.nodePort = 29999;
  t.equal((await narrow.admin.request('PUT', `${services}/requested`, { body: changed })).status, 422);
});

void t.test('the lowest node ports stay free for Services that request a specific port', async (t) => {
  const etcdClient = new MemoryEtcd().client();
  const server = await startTestServer({ etcdClient, serviceNodePorts: { first: 31000, last: 31031 } });
  t.teardown(() => server.stop());
  const ports = Array.from({ length: 16 }, (_, i) => ({ name: `p${i}`, port: 80 + i }));
  const body = { metadata: { name: 'many' }, spec: { type: 'NodePort', ports } };
  const { spec } = (await server.admin.request('POST', services, { body })).json as Service;
  t.equal(Math.min(...spec!.ports!.map(({ nodePort }) => nodePort!)), 31016);
});

void t.test('the node port of a Service that kube-apiserver wrote is not allocated again', async (t) => {
  const etcdClient = new MemoryEtcd().client();
  const service = (name: string, nodePort?: number) => ({
    kind: 'Service',
    apiVersion: 'v1',
    metadata: { name, namespace: 'default' },
    spec: { type: 'NodePort', ports: [{ port: 80, nodePort }] },
  });
  const value = Buffer.from(JSON.stringify(service('old', 31000)));
  await etcdClient.write({ guards: [], operations: [{ put: { key: '/registry/services/specs/default/old', value } }] });
  const server = await startTestServer({ etcdClient, serviceNodePorts: { first: 31000, last: 31000 } });
  t.teardown(() => server.stop());
  const create = async (name: string, nodePort?: number) =>
    (await server.admin.request('POST', services, { body: service(name, nodePort) })).status;

  t.equal(await create('requested', 31000), 422);
  t.equal(await create('any'), 500, 'the range is full');
  await server.admin.request('DELETE', `${services}/old`);
  t.equal(await create('successor', 31000), 201);
});
