import t from 'tap';
import { nodeNoteOf } from './node-notes.ts';
import { nodeStatus } from './node-object.ts';
import type { NodeInput } from './node-input.ts';

const input = {
  name: 'n1',
  ips: ['127.0.0.1'],
  capacity: {},
  machine: {},
  images: [],
  pressures: new Map(),
  notReady: undefined,
  nowMs: 0,
} as unknown as NodeInput;

void t.test('conditions report why pods are simulated, and which features real pods lack', (t) => {
  const type = 'kuorum.dev/Simulated';
  const find = (status: ReturnType<typeof nodeStatus>) => status.conditions?.find((each) => each.type === type);
  t.equal(find(nodeStatus(input)), undefined);
  const simulated = nodeStatus({ ...input, simulationNote: 'runc is missing' });
  t.hasStrict(find(simulated), { status: 'True', reason: 'ContainersSimulated', message: 'runc is missing' });
  t.equal(nodeNoteOf({ status: simulated }), 'runc is missing');
  const real = nodeStatus(input, simulated);
  t.hasStrict(find(real), { status: 'False', reason: 'ContainersReal' });
  t.equal(nodeNoteOf({ status: real }), undefined);
  const limited = nodeStatus({ ...input, simulationNote: 'a', limitations: ['no limits of memory', 'no overlayfs'] });
  t.equal(nodeNoteOf({ status: limited }), 'a; no limits of memory; no overlayfs');
  t.end();
});
