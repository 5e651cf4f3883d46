import t from 'tap';
import { simulatedRuntimeName } from '../../../api/extensions/simulated-runtime.ts';
import { planRestore } from './plan-restore.ts';
import type { StoredState } from './stored-state.ts';

type Content = Readonly<Record<string, object | string>>;

const stateOf = (content: Content, lease = '0'): StoredState =>
  new Map(
    Object.entries(content).map(([key, object]) => [
      `/registry/${key}`,
      { value: Buffer.from(typeof object === 'string' ? object : JSON.stringify(object)), lease },
    ]),
  );

/** Shows a plan as `-key` for each removal, then `+key value` for each write. */
function textOf(now: Content, snapshot: Content): string[] {
  const { removed, written } = planRestore(stateOf(now), stateOf(snapshot));
  const short = (key: string): string => key.slice('/registry/'.length);
  return [
    ...removed.map((key) => `-${short(key)}`),
    ...written.map(({ key, value }) => `+${short(key)} ${Buffer.from(value).toString()}`),
  ];
}

const object = (uid: string, rest: object = {}, metadata: object = {}): object => ({
  metadata: { uid, ...metadata },
  ...rest,
});
const pod = (containerID: string, metadata: object = {}): object =>
  object(
    'p',
    { status: { phase: 'Running', containerStatuses: [{ name: 'c', containerID, ready: false }] } },
    metadata,
  );

void t.test('planRestore writes only differences', (t) => {
  const a = object('a');
  const deletionTimestamp = '2026-01-01T00:00:00Z';
  const cases: Readonly<Record<string, readonly [now: Content, snapshot: Content, plan: readonly string[]]>> = {
    'nothing has changed': [{ 'secrets/x': a }, { 'secrets/x': a }, []],
    created: [{ 'secrets/x': a }, {}, ['-secrets/x']],
    deleted: [{}, { 'secrets/x': a }, ['+secrets/x {"metadata":{"uid":"a"}}']],
    changed: [{ 'secrets/x': object('a', { data: 1 }) }, { 'secrets/x': a }, ['+secrets/x {"metadata":{"uid":"a"}}']],
    'created again': [
      { 'secrets/x': object('b') },
      { 'secrets/x': a },
      ['-secrets/x', '+secrets/x {"metadata":{"uid":"a"}}'],
    ],
    'a terminating object with a finalizer': [
      { 'secrets/x': object('a', {}, { deletionTimestamp, finalizers: ['example.com/wait'] }) },
      { 'secrets/x': a },
      ['-secrets/x', '+secrets/x {"metadata":{"uid":"a"}}'],
    ],
    'an unchanged autoscaler': [
      { 'horizontalpodautoscalers/x': a },
      { 'horizontalpodautoscalers/x': a },
      ['-horizontalpodautoscalers/x', '+horizontalpodautoscalers/x {"metadata":{"uid":"a"}}'],
    ],
    'a Job that has failed since': [
      { 'jobs/x': object('a', { status: { failed: 1 } }) },
      { 'jobs/x': a },
      ['-jobs/x', '+jobs/x {"metadata":{"uid":"a"}}'],
    ],
    'a Job that has started since': [
      { 'jobs/x': object('a', { status: { active: 1 } }) },
      { 'jobs/x': a },
      ['+jobs/x {"metadata":{"uid":"a"}}'],
    ],
    'a DaemonSet with a new pod': [
      { 'daemonsets/x': a, 'daemonsets/y': object('b'), 'pods/d/x': pod('1', { ownerReferences: [{ uid: 'a' }] }) },
      { 'daemonsets/x': a, 'daemonsets/y': object('b') },
      ['-pods/d/x', '-daemonsets/x', '+daemonsets/x {"metadata":{"uid":"a"}}'],
    ],
    'a pod that was nominated since': [
      { 'pods/d/x': object('a', { status: { nominatedNodeName: 'n' } }) },
      { 'pods/d/x': a },
      ['-pods/d/x', '+pods/d/x {"metadata":{"uid":"a"}}'],
    ],
    'encrypted values': [{ 'secrets/x': 'k8s:enc:1' }, { 'secrets/x': 'k8s:enc:2' }, ['+secrets/x k8s:enc:2']],
    'a pod with a new label': [
      { 'pods/d/x': pod('1', { labels: { a: 'b' } }) },
      { 'pods/d/x': pod('1') },
      [`+pods/d/x ${JSON.stringify(pod('1'))}`],
    ],
    'a pod whose container has restarted': [
      { 'pods/d/x': pod('2') },
      { 'pods/d/x': pod('1') },
      ['-pods/d/x', `+pods/d/x ${JSON.stringify(pod('1'))}`],
    ],
  };
  for (const [name, [now, snapshot, plan]] of Object.entries(cases)) t.strictSame(textOf(now, snapshot), plan, name);
  t.end();
});

void t.test('planRestore leaves heartbeats unchanged', (t) => {
  const lease = (renewTime: number): object => object('l', { spec: { renewTime } });
  const node = (heartbeat: number, spec: object = {}): object =>
    object('n', { spec, status: { heartbeat } }, { managedFields: [{ time: heartbeat }] });
  const cases: Readonly<Record<string, readonly [now: Content, snapshot: Content, plan: readonly string[]]>> = {
    'the Lease of a node that joined later': [{ 'leases/kube-node-lease/n': lease(2) }, {}, []],
    "an operator's renewed Lease": [{ 'leases/d/operator': lease(2) }, { 'leases/d/operator': lease(1) }, []],
    'an operator’s Lease that was created after the snapshot': [
      { 'leases/d/operator': lease(2) },
      {},
      ['-leases/d/operator'],
    ],
    'the addresses of API servers': [{ 'masterleases/1': 'x' }, { 'masterleases/2': 'x' }, []],
    'the heartbeat of a node': [{ 'minions/n': node(2) }, { 'minions/n': node(1) }, []],
    'a node that was cordoned': [
      { 'minions/n': node(2, { unschedulable: true }) },
      { 'minions/n': node(1) },
      [`+minions/n ${JSON.stringify({ ...node(1), status: { heartbeat: 2 } })}`],
    ],
  };
  for (const [name, [now, snapshot, plan]] of Object.entries(cases)) t.strictSame(textOf(now, snapshot), plan, name);
  t.end();
});

void t.test('planRestore marks keys that had an etcd lease as expiring, because that lease may be gone', (t) => {
  const { written } = planRestore(new Map(), stateOf({ 'events/d/x': object('e') }, '7'));
  t.hasStrict(written, [{ key: '/registry/events/d/x', expires: true }]);
  t.end();
});

void t.test('a pod that returns is not ready if its containers were real', async (t) => {
  const returned = (runtime: string): string => {
    const containerStatuses = [{ name: 'c', containerID: `${runtime}://1`, ready: true }];
    const status = { conditions: [{ type: 'Ready', status: 'True' }], containerStatuses };
    const snapshot = { 'pods/x': object('p', { status }) };
    const first = textOf({}, snapshot).join();
    t.notMatch(textOf({ 'pods/x': first.replace('+pods/x ', '') }, snapshot).join(), /True/, 'a second restore');
    return first;
  };
  t.match(returned('kuorum'), /"status":"False".*"ready":false/);
  t.match(returned(simulatedRuntimeName), /"status":"True".*"ready":true/);
});
