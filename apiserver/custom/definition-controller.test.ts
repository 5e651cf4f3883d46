import t from 'tap';
import { startTestServer } from '../../testing/api-server.ts';
import { eventually } from '../../testing/eventually.ts';
import { InternalObjectStore } from '../objects/internal-object-store.ts';
import { MemoryEtcd } from '../storage/memory-etcd.ts';
import { cronTabs, definitionsPath, waitServed } from '../testing/custom-definitions.ts';

void t.test('a definition is established while the clean-up of another one hangs', async (t) => {
  const server = await startTestServer({ etcdClient: new MemoryEtcd().client() });
  t.teardown(() => server.stop());
  const { admin } = server;
  const create = async (group: string): Promise<void> => {
    const body = JSON.parse(JSON.stringify(cronTabs()).replaceAll('stable.example.com', group)) as object;
    await admin.request('POST', definitionsPath, { body });
    await waitServed(admin, `crontabs.${group}`);
  };
  await create('a.example.com');
  let release = (): void => {};
  const hanging = new Promise<never[]>((resolve) => (release = () => resolve([])));
  const listNow = Reflect.get(InternalObjectStore.prototype, 'listNow');
  let hangs = false;
  t.capture(InternalObjectStore.prototype, 'listNow', function (this: InternalObjectStore, ...args: [string, string]) {
    hangs ||= args[0] === 'a.example.com';
    return args[0] === 'a.example.com' ? hanging : listNow.apply(this, args);
  });
  const path = `${definitionsPath}/crontabs.a.example.com`;
  try {
    await admin.request('DELETE', path);
    await eventually('the clean-up hangs', () => hangs);
    await create('b.example.com');
    t.equal((await admin.request('GET', path)).status, 200);
  } finally {
    release();
  }
  await eventually('the first definition is gone', async () => (await admin.request('GET', path)).status === 404);
});
