import t from 'tap';
import { rfc3339Micro, systemClock } from '../../base/clock.ts';
import { eventually } from '../../testing/eventually.ts';
import { startTestServer } from '../../testing/api-server.ts';

void t.test('component statuses report the health of the store, the controllers and the scheduler', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  const path = '/api/v1/componentstatuses';
  const lease = (name: string, renewedMs: number): object => ({
    metadata: { name },
    spec: { holderIdentity: 'x', leaseDurationSeconds: 3600, renewTime: rfc3339Micro(renewedMs) },
  });
  const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
  const nowMs = systemClock.nowMs();
  await admin.request('POST', leases, { body: lease('kube-scheduler', nowMs) });
  await admin.request('POST', leases, { body: lease('kube-controller-manager', nowMs - 7_200_000) });
  await eventually('the scheduler leads', async () =>
    (await admin.request('GET', `${path}/scheduler`)).text.includes('True'),
  );

  const list = await admin.request('GET', path);
  t.equal(list.headers.get('warning'), '299 - "v1 ComponentStatus is deprecated in v1.19+"');
  t.match(list.json, {
    kind: /^ComponentStatusList$/,
    apiVersion: 'v1',
    items: [
      { metadata: { name: /^controller-manager$/ }, conditions: [{ status: /^False$/, error: /was last renewed at/ }] },
      { metadata: { name: /^etcd-0$/ }, conditions: [{ type: /^Healthy$/, status: /^True$/, message: 'ok' }] },
      { metadata: { name: /^scheduler$/ }, conditions: [{ status: /^True$/ }] },
    ],
  });
  const counts = {
    'labelSelector=app': 0,
    'fieldSelector=metadata.name=etcd-0': 1,
    'fieldSelector=metadata.name!=etcd-0': 2,
  };
  for (const [query, length] of Object.entries(counts)) {
    t.match((await admin.request('GET', `${path}?${query}`)).json, { items: { length } }, query);
  }
  const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io';
  const table = await admin.request('GET', path, { headers: { accept } });
  t.hasStrict(table.json, {
    columnDefinitions: [{ name: 'Name' }, { name: 'Status' }, { name: 'Message' }, { name: 'Error' }],
  });
  t.strictSame((table.json['rows'] as { cells: unknown[] }[])[1]?.cells, ['etcd-0', 'Healthy', 'ok', '']);
  const protobuf = await admin.request('GET', path, { headers: { accept: 'application/vnd.kubernetes.protobuf' } });
  t.equal(protobuf.status, 200);
  t.match((await admin.request('GET', `${path}/nope`)).json, {
    code: 404,
    message: 'componentstatus "nope" not found',
  });
  t.equal((await admin.request('DELETE', `${path}/scheduler`)).status, 405);
  t.equal((await admin.request('GET', `${path}?watch=1`)).status, 405);

  const endpoints = await admin.request('GET', '/api/v1/namespaces/default/endpoints');
  t.match(
    endpoints.headers.get('warning'),
    /v1 Endpoints is deprecated in v1.33\+; use discovery.k8s.io\/v1 EndpointSlice/,
  );
});
