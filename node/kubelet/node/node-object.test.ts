import t from 'tap';
import type { NodeStatus } from '../../../api/types/core-v1.ts';
import { featuresOf } from '../runtime/runtime-features.ts';
import { nodeStatus, nodeStatusPatch } from './node-object.ts';

const status = (...addresses: string[]): NodeStatus => ({
  addresses: addresses.map((text) => {
    const [type = '', address = ''] = text.split(' ');
    return { type, address };
  }),
});
const dual = status('InternalIP 10.95.0.2', 'InternalIP fd00::2', 'Hostname node-1');
const external = { type: 'ExternalIP', address: '127.25.43.1' };

void t.test('nodeStatusPatch replaces the address list of a dual-stack node, but only if it has changed', (t) => {
  t.strictSame(nodeStatusPatch(status('InternalIP 10.95.0.2')), { status: status('InternalIP 10.95.0.2') });
  t.strictSame(nodeStatusPatch(dual), { status: { addresses: [...dual.addresses!, { $patch: 'replace' }] } });
  t.strictSame(nodeStatusPatch(dual, { addresses: dual.addresses!.toReversed() }), { status: {} }, 'order is ignored');
  const given = { addresses: [...dual.addresses!, external] };
  t.strictSame(nodeStatusPatch(given, { addresses: [external, ...dual.addresses!] }), { status: {} });
  t.end();
});

void t.test('nodeStatusPatch omits the conditions that other components set', (t) => {
  const before = { conditions: ['NetworkUnavailable', 'Ready'].map((type) => ({ type, status: 'True' })) };
  const input = { machine: {}, ips: [], images: [], pressures: new Set(), nowMs: 0 };
  const patch = nodeStatusPatch(nodeStatus(input as never, before), before) as { status: NodeStatus };
  t.strictSame(
    patch.status.conditions?.map(({ type }) => type),
    ['MemoryPressure', 'DiskPressure', 'PIDPressure', 'Ready'],
  );
  t.end();
});

void t.test('nodeStatus shows the features of the runtime and its handlers', async (t) => {
  const reported = {
    features: { supplementalGroupsPolicy: true },
    runtimeHandlers: [{ name: '', features: { recursiveReadOnlyMounts: true, userNamespaces: false } }],
  };
  const input = { machine: {}, ips: [], images: [], pressures: new Set(), nowMs: 0, features: featuresOf(reported) };
  t.hasStrict(nodeStatus(input as never), reported);
});

void t.test('nodeStatusPatch replaces the address list of a node that is no longer dual-stack', async (t) => {
  const single = status('InternalIP 10.95.0.2', 'Hostname node-1');
  t.strictSame(nodeStatusPatch(single, dual), { status: { addresses: [...single.addresses!, { $patch: 'replace' }] } });
});
