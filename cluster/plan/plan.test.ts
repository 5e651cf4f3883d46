import t from 'tap';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { plainName } from '../state/layout/component-names.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { tableOf } from '../members/testing/fake-machines.ts';
import type { Observed } from './observe.ts';
import { plan } from './plan.ts';
import { planUpgrade } from './plan-upgrade.ts';
import { stepText } from './steps/steps.ts';
import type { Wanted } from './wanted.ts';

const configOf = (text: string) => ({ ...parseClusterConfig(text, 'cluster.yaml'), dataDir: '/data' });
const config = configOf('nodes: {count: 1}');
const all = ['replica-1', 'replica-2', 'replica-3', 'front', 'node-1'];
const except = (...names: string[]) => all.filter((name) => !names.includes(name));
const run = (names: string[]) => Object.fromEntries(names.map((name) => [name, 'running' as const]));

const stopped: Observed = {
  stored: config,
  places: 3,
  withoutBuildId: [],
  outdated: [],
  mayNeedRouter: false,
  unfinished: undefined,
  processes: {},
  members: {},
  hasStarted: true,
  isRestored: false,
  needsRouter: false,
  dueCertificates: [],
};
const absent = { stored: undefined, places: 0, hasStarted: false, dueCertificates: ['admin', 'sa'] };

const kubeconfig = 'keep the kubeconfig up to date';
const unchanged = ['keep the settings', kubeconfig];
const start = (names: string[]) => names.map((name) => `start ${plainName(name)}`);
const wait = (names: string[]) => `wait until these are ready: ${names.map(plainName).join(', ')}`;
const healAny = 'heal any replica that finds its data damaged';
const objects = "create the cluster's own objects where they are missing";
const inApi = [
  objects,
  'make the Node objects match nodes.count and nodes.groups',
  'record the new folder of any volumes that have moved',
];
const restoredInApi = inApi.toSpliced(-1, 0, 'copy any volumes of the restored backup that are missing here');
const saveNew = 'save the settings of a new cluster';
const certificates = 'make 2 certificates: admin, sa';
const noHealing = configOf('{healReplicas: false, nodes: {count: 1}}');

const sized = (replicas: number, count = 1) => configOf(`{replicas: ${replicas}, nodes: {count: ${count}}}`);
const onEtcd = (replicas: number) =>
  configOf(`{replicas: ${replicas}, nodes: {count: 1}, store: {endpoints: 'http://e:2379'}}`);
const resized = ['save the changed settings: replicas', kubeconfig];
const join = (...names: string[]) => [
  ...names.map((name) => `add ${name} as a learner, and start it`),
  `promote when they have caught up: ${names.join(', ')}`,
];
const remove = (name: string) =>
  `move the clients of ${name} to the others, remove its member, stop it and delete its data`;
const leave = (...names: string[]) => [
  `hand the leadership over if one of these is the leader: ${names.join(', ')}`,
  ...names.map(remove),
  `release the ports and certificates of ${names.join(', ')}`,
];
const first = except('replica-2', 'replica-3');

const cases: Record<string, [observed: Partial<Observed>, steps: string[], wanted?: Wanted]> = {
  'a new cluster': [absent, [saveNew, certificates, kubeconfig, ...start(all), wait(all), objects]],
  'a replica that an interrupted upgrade has left without an API server': [
    { processes: run(all), withoutApi: ['replica-2'] },
    [...unchanged, 'restart replica-2', wait(all), ...inApi],
  ],
  'a new cluster from a snapshot': [
    absent,
    [saveNew, 'fill the store from a.db', certificates, kubeconfig, ...start(all), wait(all), ...restoredInApi],
    { config, snapshot: 'a.db' },
  ],
  'a new cluster whose nodes may run real containers': [
    { ...absent, mayNeedRouter: true },
    [
      saveNew,
      certificates,
      kubeconfig,
      ...start(except('node-1')),
      'start node-1, and the router if the node runs real containers',
      wait(all),
      objects,
    ],
  ],
  'fewer replicas on an external etcd': [
    { stored: onEtcd(3), processes: run(all) },
    ['stop replica-2, replica-3, because the size of the cluster changes', ...resized, wait(first), ...inApi],
    { config: onEtcd(1) },
  ],
  'more replicas on an external etcd': [
    { stored: onEtcd(1), places: 1, processes: run(first) },
    [...resized, ...start(['replica-2', 'replica-3']), wait(all), ...inApi],
    { config: onEtcd(3) },
  ],
  'a stopped cluster': [{}, [...unchanged, ...start(all), wait(all), healAny, ...inApi]],
  'a running cluster': [{ processes: run(all) }, [...unchanged, wait(all), ...inApi]],
  'a stopped node, a stopped router and a paused replica': [
    { processes: { ...run(except('node-1')), 'replica-2': 'paused' }, needsRouter: true },
    [
      ...unchanged,
      ...start(['node-1', 'boundary']),
      wait(['replica-1', 'replica-2 (paused)', 'replica-3', 'front', 'node-1', 'boundary']),
      ...inApi,
    ],
  ],
  'a paused router': [
    { processes: { ...run(all), boundary: 'paused' }, needsRouter: true },
    [...unchanged, wait([...all, 'router (paused)']), ...inApi],
  ],
  'fewer nodes': [
    { stored: configOf('nodes: {count: 2}'), processes: run([...all, 'node-2', 'boundary']), needsRouter: true },
    [
      'drain node-2',
      'stop node-2, because the size of the cluster changes',
      'save the changed settings: nodes.count',
      kubeconfig,
      wait(all),
      ...inApi,
    ],
  ],
  'a replica that lost its data': [
    { processes: run(except('replica-2')), members: { 'replica-2': 'lost' } },
    [
      ...unchanged,
      'do not start replica-2, because it has lost its data',
      wait(except('replica-2')),
      'heal replica-2',
      ...inApi,
    ],
  ],
  'a replica that lost its data, with healing turned off': [
    { stored: noHealing, processes: run(except('replica-2')), members: { 'replica-2': 'lost' } },
    [...unchanged, 'do not start replica-2, because it has lost its data', wait(except('replica-2')), ...inApi],
    { config: noHealing },
  ],
  'an interrupted healing': [
    { processes: run(except('replica-3')), members: { 'replica-3': 'heals' } },
    [...unchanged, wait(except('replica-3')), 'heal replica-3', ...inApi],
  ],
  'one joining replica and one removed replica': [
    { processes: run(['replica-1', 'front', 'node-1']), members: { 'replica-2': 'joins', 'replica-3': 'removed' } },
    [...unchanged, wait(['replica-1', 'front', 'node-1']), ...join('replica-2'), ...inApi],
  ],
  'more replicas': [
    { processes: run(all) },
    [
      'record that these replicas are new: replica-4, replica-5',
      ...resized,
      wait(all),
      ...join('replica-4', 'replica-5'),
      ...inApi,
    ],
    { config: sized(5) },
  ],
  'fewer replicas in a stopped cluster, where all replicas start first': [
    {},
    [...resized, ...start(all), wait(all), healAny, ...leave('replica-3', 'replica-2'), ...inApi],
    { config: sized(1) },
  ],
  'an interrupted removal, whose replica may still have a vote': [
    { stored: sized(1), members: { 'replica-3': 'left', 'replica-2': 'leaves' } },
    [
      ...unchanged,
      ...start([...first, 'replica-2']),
      wait(first),
      healAny,
      ...leave('replica-3', 'replica-2'),
      ...inApi,
    ],
    { config: sized(1) },
  ],
  'an interrupted join, whose replica may have a vote already': [
    { members: { 'replica-3': 'joins' }, halfJoined: ['replica-3'] },
    [
      ...unchanged,
      ...start([...except('replica-3'), 'replica-3']),
      wait(except('replica-3')),
      healAny,
      ...join('replica-3'),
      ...inApi,
    ],
  ],
  'an interrupted removal that the user reverts': [
    { stored: sized(1), processes: run(except('replica-3')), members: { 'replica-3': 'left', 'replica-2': 'leaves' } },
    [
      'record that these replicas are new: replica-3',
      ...resized,
      wait(first),
      remove('replica-2'),
      ...join('replica-2', 'replica-3'),
      ...inApi,
    ],
  ],
  'an interrupted scale-up that the user reverts': [
    { processes: run(first), members: { 'replica-2': 'joins', 'replica-3': 'joins' } },
    [...resized, wait(first), ...leave('replica-3', 'replica-2'), ...inApi],
    { config: sized(1) },
  ],
  'fewer nodes in a stopped cluster, which needs no drain': [
    { stored: sized(3, 2) },
    ['save the changed settings: nodes.count', kubeconfig, ...start(all), wait(all), healAny, ...inApi],
  ],
  'the first node that may run real containers': [
    { stored: sized(3, 0), processes: run(except('node-1')), mayNeedRouter: true, needsRouter: true },
    [
      'save the changed settings: nodes.count',
      kubeconfig,
      ...except('node-1').map((name) => `restart ${plainName(name)}`),
      ...start(['node-1', 'boundary']),
      wait([...all, 'boundary']),
      ...inApi,
    ],
  ],
  'a reduction from 70 to 60 nodes': [
    { stored: sized(3, 70), processes: run([...except('node-1'), 'nodes']) },
    [
      'drain node-61 to node-70',
      'stop nodes, because the size of the cluster changes',
      'save the changed settings: nodes.count',
      kubeconfig,
      'start nodes',
      wait([...except('node-1'), 'nodes']),
      ...inApi,
    ],
    { config: sized(3, 60) },
  ],
  'a fleet with halted nodes': [
    {
      stored: sized(3, 60),
      processes: run([...except('node-1'), 'nodes']),
      halts: { 'node-2': 'killed', 'node-3': 'paused', 'node-4': 'stopped' },
    },
    [...unchanged, ...start(['node-2', 'node-4']), wait([...except('node-1'), 'nodes', 'node-3 (paused)']), ...inApi],
    { config: sized(3, 60) },
  ],
  'a restored cluster': [
    { hasStarted: false, isRestored: true },
    [...unchanged, ...start(all), wait(all), ...restoredInApi],
  ],
  'an interrupted restore, after which replicas seem to have lost their data': [
    { unfinished: { kind: 'restore' }, members: { 'replica-1': 'lost', 'replica-2': 'lost' } },
    ['finish the interrupted `kuorum restore`, then plan the other steps'],
  ],
};

void t.test('a restored cluster is not new, so a node that fails to start does not stop it', (t) => {
  t.equal(plan({ config }, { ...stopped, hasStarted: false }).isNew, true);
  t.equal(plan({ config }, { ...stopped, hasStarted: false, isRestored: true }).isNew, false);
  t.end();
});

for (const [name, [observed, steps, wanted = { config }]] of Object.entries(cases)) {
  void t.test(`plan for ${name}`, (t) => {
    t.strictSame(plan(wanted, { ...stopped, ...observed }).steps.map(stepText), steps);
    t.end();
  });
}

void t.test('plan refuses to start if a majority has lost its data', (t) => {
  const members = { 'replica-1': 'lost', 'replica-3': 'lost' } as const;
  t.throws(() => plan({ config }, { ...stopped, members }), /2 of 3 replicas \(replica-1, replica-3\) in \/data lost/);
  t.end();
});

void t.test('plan refuses to scale down to a single replica that was removed, or while an older version runs', (t) => {
  const removed = { ...stopped, members: { 'replica-1': 'removed' } } as const;
  t.throws(() => plan({ config: sized(1) }, removed), /replica-1 was removed. First run `kuorum member add replica-1`/);
  const older = { ...stopped, processes: run(all), withoutBuildId: ['front', 'node-1'] };
  for (const replicas of [1, 5]) {
    t.throws(() => plan({ config: sized(replicas) }, older), /an older version runs \(front\). Run `kuorum upgrade`/);
  }
  t.end();
});

void t.test('plan names the changed settings that take effect only after a restart', (t) => {
  const wanted = { config: configOf('{healReplicas: false, nodes: {count: 2}}') };
  const running = plan(wanted, { ...stopped, processes: run(all) });
  t.strictSame(running.notes, [
    'Running components keep their old settings (healReplicas). To apply the new ones, run `kuorum down` and `kuorum up`',
  ]);
  t.strictSame(running.stopped, ['node-2']);
  t.strictSame(plan(wanted, stopped).notes, []);
  t.match(plan({ config }, { ...stopped, outdated: ['front'] }).notes, [/another build.*`kuorum upgrade`$/]);
  t.end();
});

const upgradeOf = (running: string[], outdated: string[], allowsOutage = false, of = config): string[] =>
  planUpgrade(layoutOf(of), { ...stopped, processes: run(running), outdated }, { leader: 'replica-1', allowsOutage })
    .steps.filter((step) => step.do === 'restart')
    .map(stepText);

void t.test('planUpgrade restarts the outdated followers, then the leader, then the other components', (t) => {
  const leader = 'restart replica-1, the current leader';
  const others = ['restart balancer', 'restart router', 'restart the kubelet of node-1'];
  const every = [...all, 'boundary'];
  t.strictSame(upgradeOf(every, every), ['restart replica-2', 'restart replica-3', leader, ...others]);
  t.strictSame(upgradeOf(every, ['replica-1']), [leader], 'an interrupted upgrade continues');
  t.strictSame(upgradeOf(every, []), []);
  t.end();
});

void t.test('planUpgrade names a paused component as the commands do', async (t) => {
  const observed: Observed = { ...stopped, processes: { ...run(all), front: 'paused' } };
  t.throws(
    () => planUpgrade(layoutOf(config), observed, { leader: 'replica-1', allowsOutage: false }),
    /: balancer is paused; .*`kuorum resume balancer`$/,
  );
});

void t.test('planUpgrade restarts no node while the balancer is down', async (t) => {
  t.throws(() => upgradeOf(except('front'), ['replica-1', 'node-1']), /`kuorum start balancer`$/);
  t.equal(upgradeOf(except('front'), ['replica-1']).length, 1);
});

void t.test('planUpgrade refuses a restart that would cost the majority', (t) => {
  const two = except('replica-3');
  t.throws(
    () => upgradeOf(two, two),
    /restart of replica-2 would leave too few replicas running, because replica-3 is not healthy/,
  );
  t.throws(() => upgradeOf(first, first, false, sized(1)), /because the cluster has 1 replica. .*--allow-outage/);
  t.equal(upgradeOf(two, two, true).length, 4);
  t.equal(upgradeOf(two, two, false, onEtcd(3)).length, 4, 'one replica is enough on an external etcd');
  t.strictSame(upgradeOf(two, ['front']), ['restart balancer']);
  t.end();
});

void t.test('plan names a removed replica, and counts the cluster as running without it', (t) => {
  const processes = run(all.filter((name) => name !== 'replica-3'));
  const removed = { ...stopped, processes, members: { 'replica-3': 'removed' } } as const;
  t.match(plan({ config }, removed), { ranBefore: true, notes: [/`kuorum member add replica-3`$/] });
  t.strictSame(plan({ config: sized(1) }, removed).notes, []);
  t.end();
});

void t.test('plan restarts nothing on one of several machines that has no nodes', async (t) => {
  const stored = { ...sized(3, 0), machines: { ...tableOf('AAA'), own: 'a' } };
  const { steps } = plan({ config: stored }, { ...stopped, stored, processes: run(all), mayNeedRouter: true });
  t.notOk(steps.some((step) => step.do === 'restart'));
});
