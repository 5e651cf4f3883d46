import t from 'tap';
import { pods } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { drainNodes } from './drain-nodes.ts';

void t.test('a drain ends although a controller puts each replacement on the same node', async (t) => {
  let evictions = 0;
  const pinnedPod = () => ({ metadata: { name: 'db-0', uid: `uid-${evictions}` }, spec: { nodeName: 'node-2' } });
  const resource = (ref: unknown) => ({
    list: async () => ({ items: ref === pods && evictions < 3 ? [pinnedPod()] : [] }),
    createSubresource: async () => evictions++,
  });
  await drainNodes({ resource } as unknown as KubeClient, ['node-2']);
  t.equal(evictions, 1);
});
