import t from 'tap';
import { readSchedulerConfiguration, type SchedulerConfiguration } from './scheduler-configuration.ts';

const read = (fields: string): SchedulerConfiguration =>
  readSchedulerConfiguration(`apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n${fields}`);
/** Returns the names and weights of a profile's plugins. */
function pluginsOf(fields: string): { filters: string[]; scores: string[] } {
  const [profile] = read(fields).scheduling.profiles;
  return {
    filters: profile?.filters.map(({ name }) => name) ?? [],
    scores: profile?.scores.map(({ name, weight }) => `${name}:${weight}`) ?? [],
  };
}

void t.test('a configuration without settings gets the defaults of Kubernetes', (t) => {
  const { scheduling, election } = read('');
  t.hasStrict(scheduling.profiles, [{ schedulerName: 'default-scheduler', volumesBoundMs: 600_000 }]);
  t.hasStrict(election, { leaderElect: true, leaseDurationMs: 15_000, leaseName: 'kube-scheduler' });
  t.strictSame(pluginsOf('').scores.sort(), [
    'DynamicResources:2',
    'ImageLocality:1',
    'InterPodAffinity:2',
    'NodeAffinity:2',
    'NodeResourcesBalancedAllocation:1',
    'NodeResourcesFit:1',
    'PodTopologySpread:2',
    'TaintToleration:3',
    'VolumeBinding:1',
  ]);
  t.end();
});

void t.test('profiles turn plugins on and off, and change weights', (t) => {
  const profile = (plugins: string): string => `profiles: [{ plugins: ${plugins} }]`;
  const off = pluginsOf(profile('{ multiPoint: { disabled: [{ name: TaintToleration }] } }'));
  t.notOk([...off.filters, ...off.scores].some((name) => name.startsWith('TaintToleration')));
  const only = pluginsOf(
    profile("{ score: { disabled: [{ name: '*' }], enabled: [{ name: ImageLocality, weight: 7 }] } }"),
  );
  t.strictSame(only.scores, ['ImageLocality:7']);
  t.strictSame(only.filters, pluginsOf('').filters);
  const none = "{ disabled: [{ name: '*' }] }";
  t.strictSame(pluginsOf(profile(`{ preScore: ${none}, score: ${none} }`)), { ...pluginsOf(''), scores: [] });
  t.strictSame(pluginsOf(profile(`{ preFilter: ${none}, filter: ${none} }`)), { ...pluginsOf(''), filters: [] });
  const unused = '{ placementGenerate: {}, placementScore: {}, podGroupPostFilter: {} }';
  t.strictSame(pluginsOf(profile(unused)), pluginsOf(''), 'Go programs write every extension point');
  const heavier = pluginsOf(profile('{ multiPoint: { enabled: [{ name: NodeAffinity, weight: 9 }] } }'));
  t.ok(heavier.scores.includes('NodeAffinity:9'));
  t.equal(
    read(profile('{ postFilter: { disabled: [{ name: DefaultPreemption }] } }')).scheduling.profiles[0]?.preemption,
    undefined,
  );
  t.end();
});

void t.test('readSchedulerConfiguration reads the settings of an extender', (t) => {
  const { scheduling } = read(`extenders:
- urlPrefix: http://127.0.0.1:12345/api/scheduler
  filterVerb: filter
  bindVerb: bind
  httpTimeout: 2s
  managedResources: [{ name: example.com/foo, ignoredByScheduler: true }]
`);
  t.hasStrict(scheduling.extenders, [{ filterVerb: 'filter', timeoutMs: 2000, ignoredResources: ['example.com/foo'] }]);
  t.end();
});

const refused: Readonly<Record<string, string>> = {
  'profile: {}': 'profile: unknown or unsupported field',
  'parallelism: 0': 'parallelism: must be a whole number of at least 1',
  'profiles: [{}, {}]': 'profiles[0].schedulerName: Required value',
  'profiles: [{ schedulerName: a }, { schedulerName: a }]': 'profiles[1].schedulerName: Duplicate value: "a"',
  'profiles: [{ plugins: { filter: { enabled: [{ name: Mine }] } } }]':
    'profiles[0].plugins.filter.enabled[0].name: plugin "Mine" does not exist',
  'profiles: [{ plugins: { score: { enabled: [{ name: NodePorts }] } } }]':
    'profiles[0].plugins.score: plugin "NodePorts" does not implement this extension point',
  'profiles: [{ plugins: { postFilter: { enabled: [{ name: DynamicResources }, { name: NodeName }] } } }]':
    'profiles[0].plugins.postFilter: plugin "NodeName" does not implement this extension point',
  'profiles: [{ plugins: { bind: { disabled: [{ name: DefaultBinder }] } } }]':
    'profiles[0].plugins.bind: plugins cannot be changed here; use multiPoint',
  'profiles: [{ pluginConfig: [{ name: NodeResourcesFit, args: { scoringStrategy: { type: Most } } }] }]':
    'profiles[0].pluginConfig[0].args.scoringStrategy.type: must be LeastAllocated or MostAllocated or RequestedToCapacityRatio',
  'extenders: [{ urlPrefix: "https://a", tlsConfig: { caFile: /no/file } }]':
    "extenders[0].tlsConfig.caFile: ENOENT: no such file or directory, open '/no/file'",
  'leaderElection: { leaseDuration: soon }': 'leaderElection.leaseDuration: must be a duration such as 15s',
};
for (const [fields, message] of Object.entries(refused)) {
  void t.test(`readSchedulerConfiguration refuses ${fields}`, (t) => {
    t.throws(() => read(fields), { message });
    t.end();
  });
}

void t.test('zero values of leaderElection stand for the defaults', (t) => {
  const zeros = 'leaseDuration: 0s, renewDeadline: 0s, retryPeriod: 0s, resourceName: "", resourceNamespace: ""';
  t.strictSame(read(`leaderElection: { ${zeros} }`).election, read('').election);
  t.end();
});

void t.test('a default spread constraint may have minDomains and node policies', (t) => {
  const readWith = (fields: string) => () => {
    const constraint = `{ maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, ${fields} }`;
    const args = `{ defaultingType: List, defaultConstraints: [${constraint}] }`;
    read(`profiles: [{ pluginConfig: [{ name: PodTopologySpread, args: ${args} }] }]`);
  };
  t.doesNotThrow(readWith('minDomains: 3, nodeAffinityPolicy: Ignore, nodeTaintsPolicy: Honor'));
  t.throws(readWith('nodeTaintsPolicy: Honour'), /nodeTaintsPolicy: must be Honor or Ignore/);
  t.end();
});

void t.test('addedAffinity is decoded and validated at the start', (t) => {
  const profileWith = (affinity: string) =>
    read(`profiles: [{ pluginConfig: [{ name: NodeAffinity, args: { addedAffinity: { ${affinity} } } }] }]`).scheduling
      .profiles[0];
  const preferred = 'preferredDuringSchedulingIgnoredDuringExecution';
  const required = (term: string): string =>
    `requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ ${term} }] }`;
  const faults = [
    [`${preferred}: { weight: 1 }`, /addedAffinity: .*cannot unmarshal object/],
    [`${preferred}: [{ weight: 1, matchExpressions: [] }]`, /unknown field "preferred\w+\[0\].matchExpressions"/],
    [required('matchExpression: []'), /addedAffinity: .*unknown field "required.*matchExpression"/],
    [
      required('matchExpressions: [{ key: a, operator: in }]'),
      /addedAffinity: required.*not a valid selector operator/,
    ],
  ] as const;
  for (const [affinity, message] of faults) t.throws(() => profileWith(affinity), message);

  const preference = 'preference: { matchExpressions: [{ key: a, operator: DoesNotExist }] }';
  const { scores = [] } =
    profileWith(`${preferred}: [{ weight: 1 }, { ${preference} }, { weight: 200, ${preference} }]`) ?? {};
  const plugin = scores.find(({ name }) => name === 'NodeAffinity');
  const state = plugin?.prepareScore({ pod: {} } as never, {} as never, []);
  t.equal(plugin?.score(state as never, { node: {} } as never), 200, 'incomplete terms add nothing');
  t.end();
});
