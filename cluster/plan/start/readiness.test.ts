import t from 'tap';
import { ApiError, type KubeClient } from '../../../client/types.ts';
import { parseClusterConfig } from '../../state/config/cluster-config.ts';
import { setHalt } from '../../processes/fleet.ts';
import { fleetName, layoutOf } from '../../state/layout/layout.ts';
import { StartOutcome } from '../start-outcome.ts';
import { nodeCheck } from './readiness.ts';

/** Returns the fault of a node that stays unready for `waitMs`, while every write takes `writeMs` to fail. */
async function faultWith(refusal: string, code = 500, waitMs = 10_000, writeMs = 0): Promise<string | undefined> {
  let nowMs = 0;
  const write = () => {
    nowMs += writeMs;
    return Promise.reject(new ApiError(code, '', refusal));
  };
  const client = {
    resource: () => ({ get: async () => ({}), create: write }),
    request: write,
  } as unknown as KubeClient;
  const layout = layoutOf(parseClusterConfig('', 'c'));
  const check = nodeCheck(layout, client, 'node-1', { monotonicMs: () => nowMs });
  const outcome = new StartOutcome({ members: [], quorum: 0, isNew: false, progress: () => {} });
  const poll = async (): Promise<number> => {
    for (; nowMs <= waitMs; nowMs += 100) await check();
    return 0;
  };
  await outcome.add('node-1', 'ready', poll());
  return outcome.faults.get('node-1');
}

void t.test('a start stops waiting for a node if the store is full, and says what to delete', async (t) => {
  const fault = await faultWith('etcdserver: mvcc: database space exceeded');
  t.match(fault, /^node-1 cannot start, because the store has reached its quota.*\n +Delete large/);
  t.notMatch(fault, /kuorum start/);
  t.equal(await faultWith('namespaces "default" already exists', 409), undefined);
});

void t.test('a start stops waiting for a node whose writes are refused, but lets a webhook start first', async (t) => {
  const refused = /^node-1 cannot start, because writes of its Node are refused: .*gate.*\n +Change or delete [^\n]*$/;
  t.match(await faultWith("ValidatingAdmissionPolicy 'gate' denied request", 422), refused);
  t.match(await faultWith('admission webhook "gate" denied the request', 500), refused);
  t.equal(await faultWith('failed calling webhook "gate"'), undefined);
  for (const writeMs of [0, 1000, 10_000, 30_000])
    t.match(await faultWith('failed calling webhook "gate"', 500, 35_000, writeMs), refused, `${writeMs} ms a call`);
  t.equal(await faultWith('etcdserver: request timed out', 500, 35_000), undefined);
});

void t.test('a start stops waiting for a node if only the updates of the Node itself are refused', async (t) => {
  let nowMs = 0;
  const request = async (_method: string, path: string) => {
    if (!path.includes('/status')) throw new ApiError(500, '', 'failed calling webhook "gate"');
  };
  const client = { resource: () => ({ get: async () => ({}), create: async () => ({}) }), request };
  const check = nodeCheck(layoutOf(parseClusterConfig('', 'c')), client as never, 'node-1', {
    monotonicMs: () => nowMs,
  });
  nowMs = 10_000;
  t.equal(await check(), 'Ready is not set');
  nowMs = 30_000;
  await t.rejects(check(), /writes of its Node are refused: .*gate/);
});

void t.test('the readiness of a fleet counts only its own nodes that are not halted', async (t) => {
  const layout = layoutOf({ ...parseClusterConfig('nodes: {count: 60}', 'c'), dataDir: t.testdir() });
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  const problemWith = (ready: string[]) => {
    const list = async () => ({ items: ready.map((name) => ({ metadata: { name }, status })) });
    return nodeCheck(layout, { resource: () => ({ list }) } as unknown as KubeClient, fleetName)();
  };
  const names = layout.fleet.map(({ name }) => name);
  t.equal(await problemWith([...names.slice(0, -1), 'other']), '59 of 60 nodes are ready');
  setHalt(layout, 'node-1', 'paused');
  t.equal(await problemWith(names.slice(0, -1)), '58 of 59 nodes are ready');
  t.equal(await problemWith(names.slice(1)), undefined);
});

void t.test("an unready node's problem is the message of its kubelet", async (t) => {
  const message = 'container runtime is down: no space left';
  const get = async () => ({ status: { conditions: [{ type: 'Ready', status: 'False', message }] } });
  const client = { resource: () => ({ get }) } as unknown as KubeClient;
  t.equal(await nodeCheck(layoutOf(parseClusterConfig('', 'c')), client, 'node-1')(), message);
});

void t.test('a start waits up to a second for a new node to lose its not-ready taint', async (t) => {
  let nowMs = 0;
  const spec = { taints: [{ key: 'node.kubernetes.io/not-ready' }] };
  const get = async () => ({ spec, status: { conditions: [{ type: 'Ready', status: 'True' }] } });
  const client = { resource: () => ({ get }) } as unknown as KubeClient;
  const newCheck = () =>
    nodeCheck(layoutOf(parseClusterConfig('', 'c')), client, 'node-1', { monotonicMs: () => nowMs });
  const check = newCheck();
  nowMs = 3000;
  t.match(await check(), /taint/);
  nowMs += 1000;
  t.equal(await check(), undefined, 'no controller removes it');
  spec.taints = [{ key: 'example.com/own' }];
  t.equal(await newCheck()(), undefined, 'other taints do not count');
});
