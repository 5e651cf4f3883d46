import { changed, ResourceCases, type Changes, type KindCase, type KindGroup } from '../kind-case.ts';

const groups = new ResourceCases('/apis/scheduling.k8s.io/v1beta1/namespaces/{ns}/podgroups');
const workloads = new ResourceCases('/apis/scheduling.k8s.io/v1beta1/namespaces/{ns}/workloads');
const pods = new ResourceCases('/api/v1/namespaces/{ns}/pods');
const classes = new ResourceCases('/apis/scheduling.k8s.io/v1/priorityclasses');

/** Uses a patch, because these kinds refuse a PUT without a resource version. */
const patch = (cases: ResourceCases, title: string, name: string, changes: Changes, subresource = ''): KindCase =>
  cases.patch(title, name, changed({}, changes), subresource);

const gang = { spec: { schedulingPolicy: { gang: { minCount: 3 } } } };
const basic = { spec: { schedulingPolicy: { basic: {} } } };
const scheduled = {
  type: 'PodGroupInitiallyScheduled',
  status: 'True',
  reason: 'Scheduled',
  message: '',
  lastTransitionTime: '2026-01-01T00:00:00Z',
};

const groupCases = [
  classes.create('class of gangs', { value: 100 }),
  groups.create('gang', gang),
  groups.create('basic', basic),
  ...groups.creates(gang, {
    'gang of a workload': { 'spec.workloadRef': { workloadName: 'w', templateName: 't' } },
    'gang of a bad workload': { 'spec.workloadRef': { workloadName: 'W_', templateName: 't.u' } },
    'gang with an empty workloadRef': { 'spec.workloadRef': {} },
    'gang with a class': { 'spec.priorityClassName': 'class-of-gangs' },
    'gang with an unknown class': { 'spec.priorityClassName': 'nope' },
    'gang with another priority': { 'spec.priority': 7 },
    'gang with disruptionMode all': { 'spec.disruptionMode': { all: {} } },
    'gang with two disruption modes': { 'spec.disruptionMode': { all: {}, single: {} } },
    'gang with an empty disruptionMode': { 'spec.disruptionMode': {} },
    'gang with minCount 0': { 'spec.schedulingPolicy.gang.minCount': 0 },
    'gang with a negative minCount': { 'spec.schedulingPolicy.gang.minCount': -1 },
    'gang without minCount': { 'spec.schedulingPolicy.gang': {} },
    'gang with two policies': { 'spec.schedulingPolicy.basic': {} },
    'gang without a policy': { 'spec.schedulingPolicy': undefined },
    'gang without a spec': { spec: undefined },
    'gang with fields of other features': {
      'spec.parentCompositePodGroupName': 'p',
      'spec.preemptionPolicy': 'Never',
      'spec.schedulingConstraints': { topology: [{ key: 'zone' }] },
      'spec.resourceClaims': [{ name: 'c', resourceClaimName: 'd' }],
    },
    'gang with a status': { status: { conditions: [scheduled] } },
    'gang with a bad name': { 'metadata.name': 'A_' },
  }),
  patch(groups, 'gang shrinks', 'gang', { 'spec.schedulingPolicy.gang.minCount': 2 }),
  patch(groups, 'gang sets minCount to 0', 'gang', { 'spec.schedulingPolicy.gang.minCount': 0 }),
  patch(groups, 'gang becomes basic', 'gang', { 'spec.schedulingPolicy': { gang: null, basic: {} } }),
  patch(groups, 'basic becomes a gang', 'basic', { 'spec.schedulingPolicy': { basic: null, gang: { minCount: 1 } } }),
  patch(groups, 'basic group gets a gang policy as well', 'basic', { 'spec.schedulingPolicy.gang': { minCount: 1 } }),
  patch(groups, 'gang changes its immutable fields', 'gang', {
    'spec.priority': 1,
    'spec.priorityClassName': 'class-of-gangs',
    'spec.disruptionMode': { single: null, all: {} },
    'spec.workloadRef': { workloadName: 'w', templateName: 't' },
  }),
  patch(groups, 'gang changes its labels', 'gang', { 'metadata.labels': { a: 'b' } }),
  patch(groups, 'gang is scheduled', 'gang', { 'status.conditions': [scheduled] }, 'status'),
  patch(groups, 'gang gets a bad condition', 'gang', { 'status.conditions': [{ type: 'A' }] }, 'status'),
  groups.table('groups as a table'),
  groups.delete('gang is deleted', 'gang'),
  groups.get('gang stays until no pod uses it', 'gang'),
];

const template = { name: 'workers', schedulingPolicy: { gang: { minCount: 3 } } };
const workload = { spec: { podGroupTemplates: [template] } };
const named = (...names: string[]): object[] => names.map((name) => ({ ...template, name }));

const workloadCases = [
  workloads.create('workload', workload),
  ...workloads.creates(workload, {
    'workload of a job': { 'spec.controllerRef': { apiGroup: 'batch', kind: 'Job', name: 'j' } },
    'workload with a bad controllerRef': { 'spec.controllerRef': { apiGroup: 'B_', kind: 'a/b', name: '' } },
    'workload without templates': { 'spec.podGroupTemplates': [] },
    'workload without a spec': { spec: undefined },
    'workload with a template twice': { 'spec.podGroupTemplates': named('a', 'a') },
    'workload with a bad template': { 'spec.podGroupTemplates.0.name': 'a.b' },
    'workload with an unnamed template': { 'spec.podGroupTemplates.0.name': undefined },
    'workload with a template without a policy': { 'spec.podGroupTemplates.0.schedulingPolicy': undefined },
    'workload with too many templates': { 'spec.podGroupTemplates': named(...Array.from('abcdefghi')) },
    'workload with a high priority': { 'spec.podGroupTemplates.0.priority': 2_000_000_000 },
    'workload with two priorities': {
      'spec.podGroupTemplates': [
        { ...template, priority: 1 },
        { ...template, name: 'b', priority: 2 },
      ],
    },
    'workload with fields of other features': {
      'spec.compositePodGroupTemplates': [{ name: 'c', schedulingPolicy: { basic: {} } }],
      'spec.podGroupTemplates.0.preemptionPolicy': 'Never',
    },
  }),
  patch(workloads, 'workload shrinks', 'workload', {
    'spec.podGroupTemplates': [{ ...template, schedulingPolicy: { gang: { minCount: 1 } } }],
  }),
  patch(workloads, 'workload changes a template', 'workload', {
    'spec.podGroupTemplates': [{ ...template, priority: 1 }],
  }),
  patch(workloads, 'workload gets a template', 'workload', { 'spec.podGroupTemplates': named('workers', 'b') }),
  patch(workloads, 'workload gets another template', 'workload', { 'spec.podGroupTemplates': named('b') }),
  patch(workloads, 'workload gets a controller', 'workload', { 'spec.controllerRef': { kind: 'Job', name: 'j' } }),
  workloads.table('workloads as a table'),
  workloads.delete('workload is deleted', 'workload'),
];

const pod = { spec: { containers: [{ name: 'c', image: 'i' }], schedulingGroup: { podGroupName: 'gang' } } };

const podCases = [
  pods.create('member', pod),
  ...pods.creates(pod, {
    'member with an empty schedulingGroup': { 'spec.schedulingGroup': {} },
    'member of a bad group': { 'spec.schedulingGroup.podGroupName': 'G_' },
  }),
  patch(pods, 'member changes its group', 'member', { 'spec.schedulingGroup.podGroupName': 'other' }),
];

export const gangGroup: KindGroup = {
  name: 'gangs',
  server: { served: 'api/beta', features: ['GenericWorkload'] },
  cases: [...groupCases, ...workloadCases, ...podCases],
};
