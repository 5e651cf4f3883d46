import { randomUUID } from 'node:crypto';
import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { collectGarbage } from '../../base/system/release-memory.ts';
import type { KubeClient, KubeObject } from '../../client/types.ts';
import { KnownNames } from './known-names.ts';

const count = 5000;
/** KnownNames stays below this limit by deduplicating identical parts of objects. Otherwise it would use 10.9 MB. */
const usedMbMax = 8.5;

const metadata = (i: number): object => ({
  name: `s${i}`,
  namespace: 'default',
  uid: randomUUID(),
  resourceVersion: `${1000 + i}`,
  creationTimestamp: '2026-12-24T00:00:00Z',
  labels: { 'kubernetes.io/service-name': `s${i}` },
});
const serviceOf = (i: number): object => ({
  metadata: metadata(i),
  spec: {
    ports: [{ protocol: 'TCP', port: 80, targetPort: 8080 }],
    clusterIP: `10.96.${i >> 8}.${i & 255}`,
    clusterIPs: [`10.96.${i >> 8}.${i & 255}`],
    type: 'ClusterIP',
    sessionAffinity: 'None',
    ipFamilies: ['IPv4'],
    ipFamilyPolicy: 'SingleStack',
    internalTrafficPolicy: 'Cluster',
  },
  status: { loadBalancer: {} },
});
const sliceOf = (i: number): object => ({
  metadata: metadata(i),
  addressType: 'IPv4',
  ports: [{ name: '', port: 8080, protocol: 'TCP' }],
  endpoints: [{ addresses: ['10.9.9.1'], conditions: { ready: true } }],
});

/** A fake client whose lists go through JSON, so that objects share no strings, as in a server's response. */
const client = {
  resource: (ref: { resource: string }) => ({
    ref,
    list: () => {
      const items = Array.from({ length: count }, (_, i) => (ref.resource === 'services' ? serviceOf : sliceOf)(i));
      return Promise.resolve(JSON.parse(JSON.stringify({ metadata: { resourceVersion: '1' }, items })) as object);
    },
    async *watch({ signal }: { signal: AbortSignal }): AsyncGenerator<KubeObject> {
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      yield* [];
    },
  }),
} as unknown as KubeClient;

void t.test(`KnownNames uses less than ${usedMbMax} MB for ${count} Services`, async (t) => {
  const usedMb = (): number => {
    collectGarbage();
    return process.memoryUsage().heapUsed / 1e6;
  };
  const before = usedMb();
  const source = new KnownNames(client, silentLog);
  await source.synced;
  const used = usedMb() - before;
  t.equal(source.serviceAt('10.96.1.1')?.metadata?.name, 's257');
  t.equal(source.slicesOf('default', 's257').length, 1);
  t.ok(used < usedMbMax, `${used.toFixed(1)} MB`);
  await source.stop();
});
