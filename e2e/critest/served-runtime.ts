import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Test } from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { createCriClient } from '../../node/cri/client.ts';
import { critestImages } from './images.ts';
import { registryOf } from './registry.ts';

const program = fileURLToPath(new URL('../../bin/kuorum.cjs', import.meta.url));

/**
 * Runs `kuorum cri` during a test, with a registry on loopback that stands in for the public registries.
 * Resolves with the runtime's endpoint.
 */
export async function serveRuntime(t: Test): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-critest-'));
  await chmod(folder, 0o711); // like /var/lib, the folder must be traversable for pods' users
  const registry = await registryOf(await critestImages());
  const certificates = join(folder, '.config', 'containerd', 'certs.d', '_default');
  await mkdir(certificates, { recursive: true });
  await writeFile(join(certificates, 'hosts.toml'), `[host."http://${registry.host}"]\n`);
  const endpoint = `unix://${join(folder, 'cri.sock')}`;
  const flags = [
    `--listen=${endpoint}`,
    `--root=${join(folder, 'root')}`,
    '--network=current',
    '--pod-cidr=10.99.1.0/24',
  ];
  const env = { ...process.env, HOME: folder };
  const runtime = spawn(process.execPath, [program, 'cri', ...flags], { stdio: ['ignore', 'ignore', 'pipe'], env });
  let complaints = '';
  runtime.stderr.on('data', (text: Buffer) => (complaints = (complaints + text.toString()).slice(-10_000)));
  const client = createCriClient(endpoint);
  t.teardown(async () => {
    const { items } = await client.call('ListPodSandbox', {});
    for (const { id } of items) await client.call('RemovePodSandbox', { podSandboxId: id });
    client.close();
    const ended = once(runtime, 'exit');
    runtime.kill();
    await ended;
    await registry.close();
    await rm(folder, { recursive: true, force: true });
  });
  const answers = (): Promise<boolean> =>
    client.call('Version', {}).then(
      () => true,
      () => false,
    );
  await eventually('the runtime answers', async () => {
    if (runtime.exitCode !== null) throw new Error(`kuorum cri has ended: ${complaints}`);
    return answers();
  });
  return endpoint;
}
