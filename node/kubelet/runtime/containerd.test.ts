import t from 'tap';
import { containerdMissing, startContainerd } from '../testing/containerd.ts';
import { testRealContainers } from '../testing/real-containers.ts';

const skip = containerdMissing() ?? false;

void t.test('the kubelet runs real containers on containerd', { skip, timeout: 300_000 }, async (t) => {
  const containerd = await startContainerd();
  t.teardown(() => containerd.close());
  await testRealContainers(t, { endpoint: containerd.endpoint, name: 'containerd', podIp: /^10\.198\.\d+\.\d+$/ });
});
