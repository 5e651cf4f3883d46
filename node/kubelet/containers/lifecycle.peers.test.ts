import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import t from 'tap';
import { containerdMissing, startContainerd } from '../testing/containerd.ts';
import { testLifecycle } from '../testing/lifecycle.ts';

const skip = containerdMissing() ?? false;
const title = 'containers start, restart and end on containerd as on Kubernetes';

void t.test(title, { skip, timeout: 300_000 }, async (t) => {
  const containerd = await startContainerd();
  t.teardown(() => containerd.close());
  const { endpoint } = containerd;
  const socket = endpoint.slice('unix://'.length);
  const killSandbox = (id: string) =>
    promisify(execFile)('ctr', ['-a', socket, '-n', 'k8s.io', 'task', 'kill', '-s', 'SIGKILL', id]);
  await testLifecycle(t, { endpoint, killSandbox });
});
