import { once } from 'node:events';
import { chown, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { WebSocket } from 'ws';
import { eventually } from '../../testing/eventually.ts';
import { LoggedProcess } from '../../testing/logged-process.ts';
import { createCriClient } from '../../node/cri/client.ts';
import { containerState } from '../../node/cri/types.ts';
import { InitProcess } from '../../node/namespaces/init-process.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { userNamespaceMissing } from '../../node/runtime/testing/in-user-namespace.ts';
import { containerOf, podNamed, startContainer } from '../../node/runtime/testing/runtime.ts';

const skip = ociMissing() ?? userNamespaceMissing() ?? false;
const program = fileURLToPath(new URL('../../bin/kuorum.cjs', import.meta.url));
const nobody = 65_534;

void t.test(
  'kuorum cri runs containers for an ordinary user, and the containers survive its restart',
  { skip, timeout: 300_000 },
  async (t) => {
    const home = await mkdtemp(join(tmpdir(), 'kuorum-user-'));
    await chown(home, nobody, nobody);
    const env = ['-i', `PATH=${process.env['PATH']}`, `HOME=${home}`];
    const asUser = [`--reuid=${nobody}`, `--regid=${nobody}`, '--clear-groups', process.execPath, program, 'cri'];
    const start = () => new LoggedProcess('env', [...env, 'setpriv', ...asUser], { cwd: home });
    const client = createCriClient(`unix://${home}/.local/share/kuorum/cri/kuorum-cri.sock`);
    const isUp = (): Promise<unknown> =>
      runtime.untilReady('the runtime', () =>
        client.call('Version', {}).then(
          () => true,
          () => false,
        ),
      );
    let runtime = start();
    t.teardown(async () => {
      client.close();
      runtime.kill('SIGKILL');
      await new InitProcess(join(home, '.local/share/kuorum/cri/namespaces')).kill();
      await rm(home, { recursive: true, force: true });
    });
    await isUp();
    const image = { image: 'kuorum.dev/hello' };
    const pod = podNamed('hello', join(home, 'logs'));
    const { podSandboxId, containerId } = await startContainer(client, pod, containerOf('', { image, command: [] }));
    await eventually('the container has printed', async () =>
      (await readFile(join(home, 'logs/c/0.log'), 'utf8')).includes('Hello from pod hello'),
    );
    const ask = { containerId, cmd: ['sh', '-c', 'id -u'], tty: false, stdin: false, stdout: true, stderr: true };
    const { url } = await client.call('Exec', ask);
    const socket = new WebSocket(url.replace('http', 'ws'), ['v5.channel.k8s.io']);
    let heard = '';
    socket.on('message', (message: Buffer) => (heard += message.toString('utf8', 1)));
    await once(socket, 'close');
    t.match(heard, /^0\n/, 'the exec URL is reachable from outside the namespaces');

    t.equal(await runtime.exit('SIGTERM'), 0);
    runtime = start();
    await isUp();
    t.match((await client.call('ContainerStatus', { containerId })).status, { state: containerState.running });
    await client.call('RemovePodSandbox', { podSandboxId });
    t.equal(await runtime.exit('SIGTERM'), 0);
  },
);
