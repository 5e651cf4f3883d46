/**
 * An API server with many pods, for bench/compare/dashboard.ts, which gets the kubeconfig. Ends with that process.
 * Most pods are copies of a few, written into the store, because to create each by a request would take minutes.
 */
import { randomUUID } from 'node:crypto';
import { MemoryEtcd } from '../../../apiserver/storage/memory-etcd.ts';
import { startTestServer } from '../../../apiserver/testing/test-server.ts';
import { createNamespace, createWorkload, running, waitingFor } from '../../../dashboard/testing/demo-shop.ts';

const podCount = Number(process.argv[2]);
const workloadCount = 10;
/** One of them is broken. */
const originalsEach = 20;
const pods = [waitingFor('ImagePullBackOff'), ...Array.from({ length: originalsEach - 1 }, () => running)];
const podKeys = '/registry/pods/many/';

const store = new MemoryEtcd();
const etcd = store.client();
const server = await startTestServer({ etcdClient: etcd });
const { admin } = server;
await createNamespace(admin, 'many');
await Promise.all(
  Array.from({ length: workloadCount }, (_, i) =>
    createWorkload(admin, { namespace: 'many', name: `app-${i}`, image: 'shop/web:1', pods }),
  ),
);
const { kvs: originals } = await etcd.range({ key: podKeys, rangeEnd: `${podKeys}~` });
for (let i = originals.length; i < podCount; i++) {
  const { key, value } = originals[i % originals.length]!;
  const text = Buffer.from(value).toString();
  const { name, uid } = (JSON.parse(text) as { metadata: { name: string; uid: string } }).metadata;
  const copy = text.replace(`"name":"${name}"`, `"name":"${name}-${i}"`).replace(uid, randomUUID());
  const put = { key: `${key}-${i}`, value: Buffer.from(copy) };
  await etcd.write({ guards: [], operations: [{ put }] });
}
// a cluster that has run for a while has forgotten how its pods began
store.compact(store.revision);
process.send?.(await server.kubeconfig());
process.once('disconnect', () => void server.stop().then(() => process.exit(0)));
