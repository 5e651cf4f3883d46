import t from 'tap';
import { startTestServer } from '../../../testing/api-server.ts';
import type { Service, ServicePort, ServiceSpec } from '../../types/core-v1.ts';

const path = '/api/v1/namespaces/default/services';

void t.test('a PUT without node ports keeps the allocated ones', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const send = async (method: 'POST' | 'PUT', name: string, spec: Partial<ServiceSpec>): Promise<ServiceSpec> => {
    const body = { metadata: { name }, spec: { type: 'LoadBalancer', ...spec } };
    const answer = await server.admin.request(method, method === 'POST' ? path : `${path}/${name}`, { body });
    t.ok(answer.status < 300, answer.text);
    return (answer.json as Service).spec ?? {};
  };
  const nodePorts = ({ ports }: ServiceSpec): unknown[] => (ports ?? []).map(({ nodePort }) => nodePort);

  await t.test('ports of the same name keep their node ports', async (t) => {
    const port = (name: string, number: number, more: Partial<ServicePort> = {}): ServicePort => ({
      name,
      port: number,
      ...more,
    });
    const [a, b] = nodePorts(await send('POST', 'named', { ports: [port('a', 80), port('b', 81)] }));
    t.strictSame(nodePorts(await send('PUT', 'named', { ports: [port('b', 91), port('a', 90)] })), [b, a]);
    const taken = await send('PUT', 'named', { ports: [port('a', 90), port('b', 91, { nodePort: a as number })] });
    t.equal(nodePorts(taken)[1], a);
    t.not(nodePorts(taken)[0], a, 'a node port that moved to another port is not assigned twice');
    const [only] = nodePorts(await send('POST', 'unnamed', { ports: [{ port: 80 }] }));
    t.strictSame(nodePorts(await send('PUT', 'unnamed', { ports: [{ port: 8080 }] })), [only]);
  });

  await t.test('a PUT without healthCheckNodePort keeps the allocated one', async (t) => {
    const spec: Partial<ServiceSpec> = { externalTrafficPolicy: 'Local', ports: [{ port: 80 }] };
    const { healthCheckNodePort } = await send('POST', 'local', spec);
    t.ok(healthCheckNodePort);
    t.equal((await send('PUT', 'local', spec)).healthCheckNodePort, healthCheckNodePort);
  });
});

void t.test('a new ExternalName Service drops internalTrafficPolicy', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const spec = { type: 'ExternalName', externalName: 'db.example.com', sessionAffinity: 'None' };
  const body = { metadata: { name: 'db' }, spec: { ...spec, internalTrafficPolicy: 'Cluster' } };
  t.strictSame(((await server.admin.request('POST', path, { body })).json as Service).spec, spec);
});
