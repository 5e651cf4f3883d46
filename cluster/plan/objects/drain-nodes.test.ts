import { setImmediate } from 'node:timers/promises';
import t from 'tap';
import { pods } from '../../../client/resources.ts';
import { ApiError, type KubeClient } from '../../../client/types.ts';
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

void t.test('a drain that cannot cordon one node uncordons the others', async (t) => {
  const patches = new Map<string, { metadata?: object; spec?: object }>([
    ['node-2', {}],
    ['node-3', {}],
  ]);
  const resource = () => ({
    list: async () => ({
      items: [...patches].map(([name, { metadata, spec }]) => ({ metadata: { ...metadata, name }, spec })),
    }),
    async patch(name: string, _: string, patch: object) {
      if (name === 'node-2') throw new ApiError(500, '', 'admission webhook "gate" denied the request');
      await setImmediate(); // the refusal arrives first
      patches.set(name, patch);
    },
  });
  await t.rejects(drainNodes({ resource } as unknown as KubeClient, [...patches.keys()]), /cannot cordon/);
  await setImmediate();
  t.strictSame(patches.get('node-3')?.spec, { unschedulable: null });
});
