import { chmod, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Test } from 'tap';
import type { Event, Pod, PodSpec } from '../../../api/types/core-v1.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import {
  configMaps,
  events,
  leases,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  secrets,
  services,
} from '../../../client/resources.ts';
import { FakeApiServer } from '../../../client/testing/fake-api-server.ts';
import { startKubelet, type Kubelet, type KubeletOptions } from '../kubelet.ts';

/** Starts a kubelet with its own API server. The default runtime `embedded` simulates containers. */
export async function startNode(test: Test, options: Partial<KubeletOptions> = {}) {
  const server = new FakeApiServer([
    pods,
    nodes,
    services,
    configMaps,
    secrets,
    events,
    leases,
    persistentVolumes,
    persistentVolumeClaims,
  ]);
  const client = createKubeClient({ servers: [await server.listen()] });
  const dataDir = await mkdtemp(join(tmpdir(), 'kuorum-kubelet-'));
  await chmod(dataDir, 0o711); // like /var/lib/kubelet: the pods' users must be able to traverse it
  const start = (): Promise<Kubelet> =>
    startKubelet({
      client,
      nodeName: 'n1',
      nodeIp: '127.0.0.1',
      runtimeEndpoint: 'embedded',
      dataDir,
      podCidr: '10.9.1.0/24',
      capacity: { cpu: '4', memory: '8Gi' },
      ...options,
    });
  let kubelet = await start();
  test.teardown(async () => {
    await kubelet.stop();
    await client.close();
    await server.close();
    await rm(dataDir, { recursive: true });
  });
  const get = (name: string): Pod | undefined => {
    try {
      return server.store.get(pods, 'default', name);
    } catch {
      return undefined;
    }
  };
  return {
    server,
    client,
    dataDir,
    get,
    async restart(whileDown?: () => Promise<unknown>) {
      await kubelet.stop();
      await whileDown?.();
      kubelet = await start();
    },
    get kubelet() {
      return kubelet;
    },
    create: (name: string, spec: Partial<PodSpec> = {}, annotations = {}): Pod =>
      server.store.create(pods, 'default', {
        metadata: { name, annotations },
        spec: { nodeName: 'n1', containers: [{ name: 'c', image: 'app' }], ...spec },
      } as Pod),
    phase: (name: string): string => get(name)?.status?.phase ?? '',
    condition: (name: string, type: string): string | undefined =>
      get(name)?.status?.conditions?.find((condition) => condition.type === type)?.status,
    events: (): Event[] => server.store.list(events, 'default') as Event[],
    reasons: (): (string | undefined)[] =>
      (server.store.list(events, 'default') as Event[]).map(({ reason }) => reason),
  };
}
