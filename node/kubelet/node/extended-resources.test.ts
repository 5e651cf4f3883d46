import t from 'tap';
import { nodes } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { startNode } from '../testing/node.ts';

void t.test('the allocatable amount of an extended resource follows status.capacity of the node', async (t) => {
  const resource = (await startNode(t, { statusUpdateMs: 100 })).client.resource(nodes);
  const name = 'example.com/dongle';
  const status = async () => (await resource.list()).items[0]?.status;
  await eventually('the node is registered', async () => (await status()) !== undefined);
  for (const amount of ['4', '2', undefined]) {
    await resource.patch('n1', 'merge', { status: { capacity: { [name]: amount ?? null } } }, '', 'status');
    await eventually(`allocatable is ${amount}`, async () => (await status())?.allocatable?.[name] === amount);
    t.equal((await status())?.capacity?.[name], amount);
  }
});
