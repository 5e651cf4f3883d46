import t from 'tap';
import { ociMissing } from '../../runtime/testing/busybox.ts';
import { testRuntime } from '../../runtime/testing/runtime.ts';
import { hasOwnNetwork, inOwnNetwork } from '../testing/own-network.ts';
import { testRealContainers } from '../testing/real-containers.ts';

const skip = ociMissing() ?? false;

void t.test('the kubelet runs real containers with an OCI runtime', { skip, timeout: 300_000 }, async (t) => {
  if (!hasOwnNetwork) {
    await inOwnNetwork(t);
    return;
  }
  const { endpoint } = await testRuntime(t, 'current');
  await testRealContainers(t, { endpoint, name: 'kuorum', podIp: /^10\.99\.\d+\.\d+$/, mountsImages: true });
});
