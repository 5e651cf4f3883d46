import t from 'tap';
import { ociMissing } from '../../runtime/testing/busybox.ts';
import { testRuntime } from '../../runtime/testing/runtime.ts';
import { testLifecycle } from '../testing/lifecycle.ts';
import { hasOwnNetwork, inOwnNetwork } from '../testing/own-network.ts';

const skip = ociMissing() ?? false;

void t.test('an OCI runtime runs real containers, and ends them gracefully', { skip, timeout: 300_000 }, async (t) => {
  if (!hasOwnNetwork) {
    await inOwnNetwork(t);
    return;
  }
  const { endpoint } = await testRuntime(t, 'current');
  await testLifecycle(t, { endpoint });
});
