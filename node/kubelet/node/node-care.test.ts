import t from 'tap';
import { containerdMissing, startContainerd } from '../testing/containerd.ts';
import { testNodeHousekeeping } from '../testing/housekeeping-suite.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

void t.test('node housekeeping works with containerd', { skip: containerdMissing() ?? false }, async (t) => {
  const containerd = await startContainerd();
  t.teardown(() => containerd.close());
  await testNodeHousekeeping(t, containerd.endpoint);
});
