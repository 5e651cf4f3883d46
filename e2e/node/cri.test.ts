import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { createCriClient } from '../../node/cri/client.ts';
import { containerState } from '../../node/cri/types.ts';
import { ImageStore } from '../../node/images/image-store.ts';
import { makeImage, named, pointerTo, writeLayout } from '../../node/images/testing/images.ts';
import { PodNetwork } from '../../node/runtime/pod/pod-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { containerOf, podNamed, startContainer } from '../../node/runtime/testing/runtime.ts';

const skip = ociMissing() ?? false;
const program = fileURLToPath(new URL('../../bin/kuorum.cjs', import.meta.url));

void t.test(
  'kuorum cri runs loaded images, and adopts its running containers when restarted after SIGKILL',
  { skip, timeout: 200_000 },
  async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'kuorum-cri-'));
    const root = join(folder, 'root');
    const endpoint = `unix://${join(folder, 'cri.sock')}` as const;
    const start = () =>
      spawn(process.execPath, [program, 'cri', `--listen=${endpoint}`, `--root=${root}`], { stdio: 'ignore' });
    let runtime = start();
    let client = createCriClient(endpoint);
    const stop = async (signal: NodeJS.Signals): Promise<unknown[]> => {
      client.close();
      const ended = once(runtime, 'exit');
      runtime.kill(signal);
      return ended;
    };
    const isUp = (): Promise<unknown> =>
      eventually('the runtime serves', () =>
        client.call('Version', {}).then(
          () => true,
          () => false,
        ),
      );
    await isUp();
    const second = spawn(process.execPath, [program, 'cri', `--listen=${endpoint}2`, `--root=${root}`]);
    const [complaint] = (await once(second.stderr, 'data')) as [Buffer];
    t.match(complaint.toString(), `${root} is in use by process ${runtime.pid}: two runtimes cannot share it`);

    const busybox = { path: 'bin/sh', mode: 0o755, content: await readFile('/bin/busybox') };
    const image = makeImage([['bin/', busybox]], { config: { Env: ['PATH=/bin'], User: '7' } });
    await writeLayout(join(folder, 'layout'), [pointerTo(image, named('docker.io/library/app:1'))], [image]);
    await (await ImageStore.open(join(root, 'images'))).load(join(folder, 'layout'));
    t.match((await client.call('ImageStatus', { image: { image: 'app:1' } })).image, { uid: { value: 7 } });

    const logs = join(folder, 'logs');
    const config = containerOf('echo "user $(id -u)"; read -r line; echo "$line"; exit 4', {
      image: { image: 'app:1' },
      stdin: true,
    });
    const { podSandboxId, containerId } = await startContainer(client, podNamed('app', logs), config);
    await eventually('the container has printed its user', async () =>
      (await readFile(join(logs, 'c', '0.log'), 'utf8').catch(() => '')).endsWith('user 7\n'),
    );
    await stop('SIGKILL');
    runtime = start();
    client = createCriClient(endpoint);
    await isUp();
    const statusOf = async () => (await client.call('ContainerStatus', { containerId })).status;
    t.match(await statusOf(), { state: containerState.running });
    const folderOf = join(root, 'containers', containerId);
    await writeFile(join(folderOf, 'in'), 'typed\n');
    await eventually('the container exits', async () => (await statusOf()).state === containerState.exited);
    t.match(await statusOf(), { exitCode: 4, image: { image: /app:1$/ } });
    t.match(await readFile(join(logs, 'c', '0.log'), 'utf8'), /stdout F user 7\n.*stdout F typed\n$/);
    await client.call('RemovePodSandbox', { podSandboxId });
    t.strictSame(await stop('SIGTERM'), [0, null]);
    await (await PodNetwork.own(join(root, 'network'))).remove();
    await rm(folder, { recursive: true });
  },
);
