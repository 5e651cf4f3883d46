import t from 'tap';
import type { Test } from 'tap';
import { sleep } from '../../base/clock.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { eventually } from '../../testing/eventually.ts';
import { AdmissionChain } from '../objects/admission-chain.ts';
import type { AdmissionRequest } from '../objects/admission-plugin.ts';
import { InternalObjectStore } from '../objects/internal-object-store.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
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

void t.test('deleting many definitions at once causes no warning of a memory leak', async (t) => {
  const { admin, stop } = await startTestServer();
  t.teardown(stop);
  const warnings = t.capture(process, 'emitWarning');
  for (let i = 0; i < 15; i++) {
    const body = JSON.parse(JSON.stringify(cronTabs()).replaceAll('stable.', `group${i}.`)) as object;
    await admin.request('POST', definitionsPath, { body });
  }
  await admin.request('DELETE', definitionsPath);
  await eventually('all are gone', async () =>
    (await admin.request('GET', definitionsPath)).text.includes('"items":[]'),
  );
  t.strictSame(warnings.args().map(String), []);
});

async function withDefinition(t: Test) {
  const server = await startTestServer({ etcdClient: new MemoryEtcd().client() });
  t.teardown(() => server.stop());
  const { admin } = server;
  await admin.request('POST', definitionsPath, { body: cronTabs() });
  await waitServed(admin, 'crontabs.stable.example.com');
  const path = `${definitionsPath}/crontabs.stable.example.com`;
  const remove = async (): Promise<void> => {
    await admin.request('DELETE', path);
    await eventually('the definition is gone', async () => (await admin.request('GET', path)).status === 404);
  };
  return { admin, path, remove };
}

void t.test('a constantly updated definition is deleted', async (t) => {
  const { admin, path, remove } = await withDefinition(t);
  const update = Reflect.get(InternalObjectStore.prototype, 'update');
  let writes = 0;
  t.capture(
    InternalObjectStore.prototype,
    'update',
    async function (this: InternalObjectStore, ...args: Parameters<typeof update>) {
      const body = { metadata: { annotations: { writes: String(writes++) } } };
      await admin.request('PATCH', path, { body, contentType: 'application/merge-patch+json' });
      return update.apply(this, args);
    },
  );
  await t.resolves(remove());
});

void t.test('a clean-up that waits for a finalizer backs off, and deletes each object once', async (t) => {
  const { admin, path } = await withDefinition(t);
  const objects = '/apis/stable.example.com/v1/namespaces/default/crontabs';
  const metadata = { name: 'held', finalizers: ['example.com/hold'] };
  await admin.request('POST', objects, { body: { apiVersion: 'stable.example.com/v1', kind: 'CronTab', metadata } });
  const { prototype } = InternalObjectStore;
  const removals = t.capture(prototype, 'remove', Reflect.get(prototype, 'remove'));
  const lists = t.capture(prototype, 'listNow', Reflect.get(prototype, 'listNow'));
  await admin.request('DELETE', path);
  // Each round lists twice. The pause after the fourth round lasts 4 s, because the first one changes the definition.
  await eventually('four rounds have run', () => lists.calls.length >= 8);
  await sleep(1500);
  t.equal(lists.calls.length, 8);
  t.equal(removals.calls.length, 1);
  const body = { metadata: { finalizers: null } };
  await admin.request('PATCH', `${objects}/held`, { body, contentType: 'application/merge-patch+json' });
  await eventually('the definition is gone', async () => (await admin.request('GET', path)).status === 404);
});

void t.test('a clean-up that fails shows its error in a condition, which retries leave alone', async (t) => {
  const { admin, path } = await withDefinition(t);
  const { prototype } = InternalObjectStore;
  const lists = t.capture(prototype, 'listNow', () => Promise.reject(new Error(`down ${lists.calls.length}`)));
  const updates = t.capture(prototype, 'update', Reflect.get(prototype, 'update'));
  await admin.request('DELETE', path);
  await eventually('three rounds have run', () => lists.calls.length >= 3);
  t.match(
    (await admin.request('GET', path)).text,
    /"could not delete all instances: down 0","reason":"InstanceDeletionFailed"/,
  );
  t.equal(updates.calls.length, 2);
  lists.restore();
  await eventually('the definition is gone', async () => (await admin.request('GET', path)).status === 404);
});

void t.test('an object is refused if its definition is deleted during admission', async (t) => {
  const { admin, remove } = await withDefinition(t);
  const validate = Reflect.get(AdmissionChain.prototype, 'validate');
  t.capture(AdmissionChain.prototype, 'validate', async function (this: AdmissionChain, request: AdmissionRequest) {
    if (request.name === 'late') await remove();
    return validate.call(this, request);
  });
  const body = { apiVersion: 'stable.example.com/v1', kind: 'CronTab', metadata: { name: 'late' } };
  t.equal(
    (await admin.request('POST', '/apis/stable.example.com/v1/namespaces/default/crontabs', { body })).status,
    403,
  );
});

for (const step of ['listNow', 'remove'] as const) {
  void t.test(`a clean-up that stalls in ${step} spares the objects of the next definition`, async (t) => {
    const { admin, path } = await withDefinition(t);
    const objects = '/apis/stable.example.com/v1/namespaces/default/crontabs';
    const body = {
      apiVersion: 'stable.example.com/v1',
      kind: 'CronTab',
      metadata: { name: 'a' },
      spec: { image: 'x' },
    };
    await admin.request('POST', objects, { body });
    const original = Reflect.get(InternalObjectStore.prototype, step) as (...args: unknown[]) => unknown;
    const resumed = Promise.withResolvers<void>();
    let isStalled = false;
    t.capture(InternalObjectStore.prototype, step, async function (this: unknown, ...args: unknown[]) {
      if (args[1] === 'crontabs' && !isStalled) {
        isStalled = true;
        await resumed.promise;
      }
      return original.apply(this, args);
    });
    try {
      await admin.request('DELETE', path);
      await eventually('the clean-up stalls', () => isStalled);
      // finish it as another server would
      await admin.request('DELETE', `${objects}/a`);
      const headers = { 'content-type': 'application/merge-patch+json' };
      await admin.request('PATCH', path, { headers, body: { metadata: { finalizers: null } } });
      t.equal((await admin.request('POST', definitionsPath, { body: cronTabs() })).status, 201);
      await waitServed(admin, 'crontabs.stable.example.com');
      await eventually('a new object', async () => (await admin.request('POST', objects, { body })).status === 201);
    } finally {
      resumed.resolve();
    }
    await sleep(300);
    t.equal((await admin.request('GET', `${objects}/a`)).status, 200);
  });
}
