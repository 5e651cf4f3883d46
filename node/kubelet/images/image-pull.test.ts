import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { configMaps, events, leases, nodes, pods, secrets, services } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { FakeApiServer } from '../../../client/testing/fake-api-server.ts';
import { serveGrpc } from '../../../wire/grpc/frames/grpc-server.ts';
import type { Method } from '../../../wire/grpc/server.ts';
import { criServices } from '../../simulator/cri-services.ts';
import { EmbeddedRuntime } from '../../simulator/embedded-runtime.ts';
import { startKubelet } from '../kubelet.ts';

void t.test('deleting a pod does not wait for its image pull, and no container starts afterwards', async (t) => {
  const dataDir = await mkdtemp(join(tmpdir(), 'kuorum-pull-'));
  const statePath = join(dataDir, 'state.json');
  const podCidr = '10.9.1.0/24';
  const runtime = await EmbeddedRuntime.open({ statePath, podCidr, clock: systemClock, log: silentLog });
  const pull = { begun: false, end: (): void => {} };
  const pulled = new Promise<void>((resolve) => (pull.end = resolve));
  const slowly = (method: Method): Method => {
    if (method.kind !== 'unary' || !method.path.endsWith('/PullImage')) return method;
    const handle: typeof method.handle = async (request, call) => {
      pull.begun = true;
      await pulled;
      return method.handle(request, call);
    };
    return { ...method, handle };
  };
  const runtimeEndpoint = `unix://${join(dataDir, 'cri.sock')}` as const;
  const cri = await serveGrpc({ urls: [runtimeEndpoint], methods: criServices(runtime).map(slowly) });
  const server = new FakeApiServer([pods, nodes, services, configMaps, secrets, events, leases]);
  const client = createKubeClient({ servers: [await server.listen()] });
  const kubelet = await startKubelet({ client, nodeName: 'n1', nodeIp: '127.0.0.1', runtimeEndpoint, dataDir });
  t.teardown(async () => {
    pull.end();
    await kubelet.stop();
    await Promise.all([client.close(), server.close(), cri.close()]);
    await runtime.close();
    await rm(dataDir, { recursive: true });
  });

  const containers = [{ name: 'c', image: 'app' }];
  server.store.create(pods, 'default', { metadata: { name: 'a' }, spec: { nodeName: 'n1', containers } } as Pod);
  await eventually('the pull has begun', () => pull.begun);
  server.store.delete(pods, 'default', 'a', undefined);
  await eventually('the pod’s sandbox is gone', () => runtime.sandboxes.size === 0);
  pull.end();
  const reasons = (): (string | undefined)[] =>
    server.store.list(events, 'default').map((event) => (event as { reason?: string }).reason);
  await eventually('the image has been pulled', () => reasons().includes('Pulled'));
  t.notOk(reasons().includes('Created'));
  t.equal(runtime.containers.size, 0);
});
