// These are compile-time checks: `npm run ok types` fails if user code that once compiled no longer does.
import type { V1Deployment, V1ObjectMeta } from '@kubernetes/client-node';
import t from 'tap';
import { TestKit } from './test-kit.ts';
import type { ObjectHelpers, Stored } from './types.ts';

const time = '2026-01-02T03:04:05Z';
const sent = () => ({ metadata: { name: 'web', creationTimestamp: time } });
const cluster: ObjectHelpers = new TestKit((request) =>
  Promise.resolve(JSON.stringify(request).includes('"list"') ? [sent()] : sent()),
);

void t.test('a result is assignable both to a client library’s type T and to Stored<T>', async (t) => {
  const plain: V1Deployment = await cluster.get<V1Deployment>('deployment/web');
  const inferred: V1Deployment = await cluster.get('deployment/web');
  const stored: Stored<V1Deployment> = await cluster.get<V1Deployment>('deployment/web');
  const plainList: V1Deployment[] = await cluster.list<V1Deployment>('deployments');
  const storedList: Stored<V1Deployment>[] = await cluster.list<V1Deployment>('deployments');
  t.strictSame([plain, inferred, stored, ...plainList, ...storedList], Array.from({ length: 5 }, sent));
  const created: string | undefined = stored.metadata?.creationTimestamp;
  t.equal(created, time);
  // @ts-expect-error in Stored, times are strings
  t.equal(stored.metadata?.creationTimestamp?.getTime, undefined);
});

void t.test('generic wrappers can return T or Stored<T>', async (t) => {
  const plain = <T>(target: string): Promise<T> => cluster.get<T>(target);
  const stored = <T>(target: string): Promise<Stored<T>> => cluster.patch<T>(target, {});
  t.strictSame([await plain('deployment/web'), await stored('deployment/web')], [sent(), sent()]);
});

void t.test('a result’s fields accept both T and Stored<T> values, and unknown fields do not compile', async (t) => {
  const found = await cluster.get<V1Deployment>('deployment/web');
  const plain: V1ObjectMeta = { creationTimestamp: new Date(time) };
  const stored: Stored<V1ObjectMeta> = { creationTimestamp: time };
  for (const metadata of [plain, stored]) found.metadata = metadata;
  // @ts-expect-error a Deployment has no such field
  t.equal(found.specs, undefined);
});
