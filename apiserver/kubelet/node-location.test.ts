import t from 'tap';
import { FakeStore } from '../testing/fake-context.ts';
import { locateNode } from './node-location.ts';

void t.test('locateNode refuses a node address that would inject a port, path or user into the URL', async (t) => {
  const store = new FakeStore();
  const locate = async (address: string): Promise<string> => {
    store.objects.set('/nodes', [
      { metadata: { name: 'n' }, status: { addresses: [{ type: 'InternalIP', address }] } },
    ]);
    const { host, port } = await locateNode(store, 'n', { preferred: ['InternalIP'], port: 10_250 });
    return `${host} ${port}`;
  };
  for (const host of ['10.0.0.1', 'fd00::1', 'node-1.example.com']) t.equal(await locate(host), `${host} 10250`);
  // with such a node address, any log request would make the API server call itself with its own privileges
  for (const host of ['127.0.0.1:6443/api/v1/secrets?x=', 'x@127.0.0.1', '127.0.0.1#', 'a b', '[::1]:6443/x']) {
    await t.rejects(locate(host), { code: 500, message: /no preferred addresses found/ }, host);
  }
});
