import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { json } from 'node:stream/consumers';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import t from 'tap';
import type { Test } from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import { sleep } from '../../base/clock.ts';
import { untilAborted } from '../../base/abort.ts';
import { ApiError } from '../../client/types.ts';
import { pods } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { readSchedulerConfiguration } from './configuration/scheduler-configuration.ts';
import type { Reservation, ReservePlugin } from './reservations.ts';
import { scheduledCluster } from './testing/scheduled-cluster.ts';

type Body = Readonly<Record<string, unknown>>;

/** Starts an extender on loopback, and returns the text of a scheduler configuration that uses it. */
async function extender(test: Test, fields: string, answer: (verb: string, body: Body) => unknown): Promise<string> {
  const reply = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const value = await answer(request.url?.split('/').at(-1) ?? '', (await json(request)) as Body);
    response.writeHead(value === undefined ? 500 : 200).end(JSON.stringify(value));
  };
  const server = createServer((request, response) => void reply(request, response));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  test.teardown(() => {
    server.close();
    server.closeAllConnections();
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/api`;
  return `apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
extenders: [{ urlPrefix: '${url}', nodeCacheCapable: true, ${fields} }]
`;
}

void t.test('an extender filters, scores and binds', async (t) => {
  const names = ['n1', 'n2', 'n3'];
  let bind: (body: Body) => void = () => {};
  const file = await extender(
    t,
    'filterVerb: filter, prioritizeVerb: prioritize, weight: 5, bindVerb: bind',
    (verb, body) => {
      if (verb === 'filter') return { NodeNames: ['n2', 'n3'], FailedNodes: { n1: 'not today' } };
      if (verb === 'prioritize') return names.map((Host) => ({ Host, Score: Host === 'n3' ? 10 : 0 }));
      bind(body);
      return {};
    },
  );
  const { create, get, isBound, server } = await scheduledCluster(
    t,
    names,
    readSchedulerConfiguration(file).scheduling,
  );
  bind = ({ PodName, PodNamespace, Node }) =>
    void server.store.patch(pods, String(PodNamespace), String(PodName), { spec: { nodeName: Node } }, '');
  create('a', '1');
  await eventually('the pod is bound', () => isBound('a'));
  t.equal(get('a').spec?.nodeName, 'n3');
});

for (const hasExtender of [false, true]) {
  void t.test(
    `a pod gets its nominated node if it fits there${hasExtender ? ' and an extender agrees' : ''}`,
    async (t) => {
      const file = await extender(t, 'filterVerb: filter', (_, { NodeNames }) => ({
        NodeNames: (NodeNames as string[]).filter((name) => name !== 'refused'),
      }));
      const options = hasExtender ? readSchedulerConfiguration(file).scheduling : {};
      const { get, isBound, server } = await scheduledCluster(t, ['n1', 'n2', 'refused'], options);
      const nodeFor = async (name: string, cpu: string, nominatedNodeName: string) => {
        const spec = { containers: [{ name: 'c', resources: { requests: { cpu } } }] };
        server.store.create(pods, 'default', { metadata: { name }, spec, status: { nominatedNodeName } } as Pod);
        await eventually(`${name} is bound`, () => isBound(name));
        return get(name).spec?.nodeName;
      };
      t.equal(await nodeFor('a', '3', 'n1'), 'n1');
      t.equal(await nodeFor('b', '1', 'n1'), 'n1', 'although empty nodes score higher');
      t.not(await nodeFor('c', '1', 'n1'), 'n1', 'the node is full');
      t.not(await nodeFor('d', '1', 'missing'), 'missing');
      t.equal(await nodeFor('e', '1', 'refused'), hasExtender ? 'n2' : 'refused');
    },
  );
}

for (const ignorable of [true, false]) {
  void t.test(`pods ${ignorable ? 'are bound if an ignorable' : 'wait if a required'} extender fails`, async (t) => {
    let asked = 0;
    const file = await extender(t, `filterVerb: filter, ignorable: ${ignorable}`, () => void asked++);
    const { create, isBound } = await scheduledCluster(t, ['n1'], readSchedulerConfiguration(file).scheduling);
    create('a', '1');
    await eventually('the scheduler has tried the pod', () => (ignorable ? isBound('a') : asked > 0));
    t.equal(isBound('a'), ignorable);
  });
}

void t.test('an extender chooses among the candidate nodes for preemption', async (t) => {
  const asked: Body[] = [];
  const file = await extender(t, 'preemptVerb: preempt', async (_, body) => {
    asked.push(body);
    if (asked.length === 1) {
      // a pod that is deleted during this call must not keep room on n2
      server.store.delete(pods, 'default', 'short-lived', undefined);
      await sleep(100);
    }
    const { n2 } = body['NodeNameToMetaVictims'] as Record<string, unknown>;
    return { NodeNameToMetaVictims: { n2 } };
  });
  const { get, isBound, server } = await scheduledCluster(t, ['n1', 'n2'], readSchedulerConfiguration(file).scheduling);
  const create = (name: string, priority: number): void => {
    const containers = [{ name: 'c', image: 'i', resources: { requests: { cpu: '3' } } }];
    server.store.create(pods, 'default', { metadata: { name }, spec: { priority, containers } } as Pod);
  };
  create('a', 0);
  create('b', 0);
  await eventually('the nodes are full', () => isBound('a') && isBound('b'));
  create('short-lived', 100);
  create('urgent', 100);
  await eventually('the urgent pod has a node', () => isBound('urgent'));
  t.equal(get('urgent').spec?.nodeName, 'n2');
  t.strictSame(Object.keys(asked[0]?.['NodeNameToMetaVictims'] ?? {}).sort(), ['n1', 'n2']);
});

void t.test('preemption skips a node that only an extender refuses, because it has no victims', async (t) => {
  const file = await extender(t, 'filterVerb: filter', (_, { NodeNames }) => ({
    NodeNames: (NodeNames as string[]).filter((name) => name !== 'refused'),
  }));
  const { get, server } = await scheduledCluster(t, ['n1', 'refused'], readSchedulerConfiguration(file).scheduling);
  const create = (name: string, cpu: string, spec: object): void => {
    const containers = [{ name: 'c', resources: { requests: { cpu } } }];
    server.store.create(pods, 'default', { metadata: { name }, spec: { containers, ...spec } } as Pod);
  };
  create('large', '3', { nodeName: 'n1' });
  create('small', '1', { nodeName: 'refused' });
  create('urgent', '3', { priority: 100 });
  await eventually('a node is nominated', () => get('urgent').status?.nominatedNodeName !== undefined);
  t.equal(get('urgent').status?.nominatedNodeName, 'n1');
});

/** Delays the binding of a group's pods until all of them have a node. */
class Gang implements ReservePlugin {
  readonly name = 'Gang';
  readonly unreserved: string[] = [];
  readonly #size: number;
  readonly #permits: (() => void)[] = [];

  constructor(size: number) {
    this.#size = size;
  }
  reserve({ pod }: { pod: Pod }): Reservation {
    const permit = async (): Promise<void> => {
      const permitted = new Promise<void>((resolve) => this.#permits.push(resolve));
      if (this.#permits.length === this.#size) for (const go of this.#permits) go();
      await permitted;
    };
    return { permit, unreserve: () => void this.unreserved.push(pod.metadata?.name ?? '') };
  }
}

void t.test('a plugin can delay binding until all pods of a group have a node', async (t) => {
  const { create, isBound } = await scheduledCluster(t, ['n1'], { reservePlugins: [new Gang(2)] });
  create('a', '1');
  create('b', '1');
  await eventually('both are bound', () => isBound('a') && isBound('b'));
});

void t.test('deleting a pod that waits for a permit releases its reservation', async (t) => {
  const gang = new Gang(2);
  const { create, get, isBound, server } = await scheduledCluster(t, ['n1'], { reservePlugins: [gang] });
  create('a', '3');
  create('b', '3');
  await eventually('the second pod does not fit', () => get('b').status !== undefined);
  t.notOk(isBound('a'));
  server.store.delete(pods, 'default', 'a', undefined);
  await eventually('the first pod is unreserved', () => gang.unreserved.length > 0);
  t.strictSame(gang.unreserved, ['a']);
});

void t.test('a conflict before the binding releases the reservation, and the pod is tried again', async (t) => {
  const steps: string[] = [];
  const conflict = new ApiError(409, 'Conflict', 'the claim has changed');
  const reserve = (): Reservation => ({
    preBind: () => (steps.length === 0 ? Promise.reject(conflict) : Promise.resolve()),
    bound: () => void steps.push('bound'),
    unreserve: () => void steps.push('released'),
  });
  const { create } = await scheduledCluster(t, ['n1'], { reservePlugins: [{ name: 'Claims', reserve }] });
  create('a', '1');
  await eventually('two attempts', () => steps.length === 2);
  t.strictSame(steps, ['released', 'bound']);
});

void t.test('a pod that is preempted before its binding is scheduled again, not deleted', async (t) => {
  let attempts = 0;
  const reserve = (): Reservation | undefined => (attempts++ === 0 ? { preBind: untilAborted } : undefined);
  const reservePlugins = [{ name: 'SlowVolumes', reserve }];
  const { create, isBound, server } = await scheduledCluster(t, ['n1'], { reservePlugins });
  const { spec } = create('low', '3');
  await eventually('the victim waits', () => attempts === 1);
  server.store.create(pods, 'default', { metadata: { name: 'high' }, spec: { ...spec, priority: 1 } } as Pod);
  await eventually('the preemptor is bound', () => isBound('high'));
  t.notOk(isBound('low'));
  server.store.delete(pods, 'default', 'high', { gracePeriodSeconds: 0 });
  await eventually('the victim is bound', () => isBound('low'));
});
