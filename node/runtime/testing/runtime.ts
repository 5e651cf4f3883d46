import { chmod, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Test } from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { createCriClient, type CriClient } from '../../cri/client.ts';
import type { ContainerConfig, PodSandboxConfig } from '../../cri/types.ts';
import type { ImageConfig } from '../../images/manifest.ts';
import type { StoredImage } from '../../images/image-store.ts';
import type { Images } from '../images.ts';
import type { OciContainerRuntime } from '../oci-container-runtime.ts';
import { startOciRuntime } from '../server.ts';
import { busyboxLayer } from './busybox.ts';

/** Returns a fake image store with one image for each name in `images`. All images share the one `layer`. */
export function imagesOf(layer: string, images: Readonly<Record<string, ImageConfig>>): Images {
  const all = Object.entries(images).map(([name, config], i): StoredImage => ({
    id: `sha256:${String(i).padStart(64, '0')}`,
    names: [name],
    digests: [`${name.split(':')[0]}@sha256:${String(i).padStart(64, 'a')}`],
    sizeBytes: 2_000_000,
    isInUse: false,
    isBuiltIn: false,
    layers: [layer],
    config,
  }));
  const find = (reference: string): StoredImage | undefined =>
    all.find(({ id, names, digests }) => [id, ...names, ...digests].includes(reference));
  return {
    folder: layer,
    resolve: (reference) => Promise.resolve(find(reference)),
    list: () => Promise.resolve(all),
    remove: () => Promise.resolve(),
    pull: (reference) => {
      const image = find(reference);
      return image ? Promise.resolve(image) : Promise.reject(new Error(`no registry has ${reference}`));
    },
    use: () => Promise.resolve(),
    release: () => Promise.resolve(),
    usedBytes: () => Promise.resolve(2_000_000),
  };
}

export const testImages: Readonly<Record<string, ImageConfig>> = {
  'busybox:1': { Env: ['PATH=/bin'], Cmd: ['sh'] },
  'kuorum.test/images:busybox': { Env: ['PATH=/bin'], Cmd: ['sh'] },
  'obeys-int:1': { Env: ['PATH=/bin'], StopSignal: 'SIGINT', User: 'app', WorkingDir: '/tmp' },
};

/** Starts a container runtime and a CRI client. The test's teardown stops both, and removes all pods and files. */
export async function testRuntime(t: Test, network: 'own' | 'current' = 'own', podBits = 24) {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-oci-'));
  await chmod(folder, 0o711); // like /var/lib/kubelet: the pods' users must be able to traverse it
  const images = imagesOf(await busyboxLayer(join(folder, 'layer')), testImages);
  const endpoint = `unix://${join(folder, 'cri.sock')}` as const;
  const options = {
    folder: join(folder, 'root'),
    images,
    network,
    podCidr: `10.99.${process.pid % 250}.0/${podBits}`,
    clock: systemClock,
    log: silentLog,
  };
  let server = await startOciRuntime(endpoint, options);
  let client = createCriClient(endpoint);
  t.teardown(async () => {
    await server.runtime.removeAll();
    client.close();
    await server.close();
    await rm(folder, { recursive: true });
  });
  return {
    endpoint,
    folder,
    logs: join(folder, 'logs'),
    get client(): CriClient {
      return client;
    },
    get runtime(): OciContainerRuntime {
      return server.runtime;
    },
    /** `change` runs while the runtime is stopped */
    async restart(change: () => Promise<void> = () => Promise.resolve()) {
      client.close();
      await server.close();
      await change();
      server = await startOciRuntime(endpoint, options);
      client = createCriClient(endpoint);
    },
  };
}

export const podNamed = (
  name: string,
  logDirectory: string,
  linux: PodSandboxConfig['linux'] = {},
): PodSandboxConfig => ({
  metadata: { name, uid: `uid-${name}`, namespace: 'default', attempt: 0 },
  hostname: name,
  logDirectory,
  labels: { pod: name },
  annotations: {},
  linux,
});

export const containerOf = (script: string, more: Partial<ContainerConfig> = {}): ContainerConfig => ({
  metadata: { name: 'c', attempt: 0 },
  image: { image: 'busybox:1' },
  command: ['sh', '-c', script],
  labels: {},
  annotations: {},
  logPath: 'c/0.log',
  ...more,
});

export async function startContainer(client: CriClient, pod: PodSandboxConfig, config: ContainerConfig) {
  const { podSandboxId } = await client.call('RunPodSandbox', { config: pod });
  const { containerId } = await client.call('CreateContainer', { podSandboxId, config, sandboxConfig: pod });
  await client.call('StartContainer', { containerId });
  return { podSandboxId, containerId };
}
