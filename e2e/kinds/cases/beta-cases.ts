import { newestMinor } from '../../../api/schema/features.ts';
import { apiVersionOf } from '../../../api/schema/schema.ts';
import { endOf, unstableVersions } from '../../../api/schema/unstable-versions.ts';
import { ResourceCases, type KindCase, type KindGroup } from '../kind-case.ts';
import { Writer } from './apply-writer.ts';
import { podRequest } from './trust-cases.ts';
import { unstableServer as server } from './unstable-server.ts';

const api = '/apis/resource.k8s.io/v1beta1';
const claims = new ResourceCases(`${api}/namespaces/{ns}/resourceclaims`);
const templates = new ResourceCases(`${api}/namespaces/{ns}/resourceclaimtemplates`);
const slices = new ResourceCases(`${api}/resourceslices`);
const classes = new ResourceCases(`${api}/deviceclasses`);
const stableClaims = new ResourceCases('/apis/resource.k8s.io/v1/namespaces/{ns}/resourceclaims');
const stableSlices = new ResourceCases('/apis/resource.k8s.io/v1/resourceslices');
const newerSlices = new ResourceCases('/apis/resource.k8s.io/v1beta2/resourceslices');
const requests = new ResourceCases('/apis/certificates.k8s.io/v1beta1/namespaces/{ns}/podcertificaterequests');

const candidates = new ResourceCases('/apis/coordination.k8s.io/v1beta1/namespaces/{ns}/leasecandidates');

const request = { name: 'r', deviceClassName: 'c' };
const claim = { spec: { devices: { requests: [request] } } };
const first = 'spec.devices.requests.0';
const claimCases = [
  claims.create('claim', claim),
  claims.create('claim minimal', {}),
  stableClaims.get('claim in v1', 'claim'),
  ...claims.creates(claim, {
    'claim request with only a name': { [first]: { name: 'r' } },
    'claim with deviceClassName and firstAvailable': {
      [`${first}.firstAvailable`]: [{ name: 'a', deviceClassName: 'c' }],
    },
    'claim with firstAvailable': { [first]: { name: 'r', firstAvailable: [{ name: 'a', deviceClassName: 'c' }] } },
    'claim with a bad class': { [`${first}.deviceClassName`]: 'C_' },
    'claim with allocationMode All': { [`${first}.allocationMode`]: 'All' },
    'claim with tolerations': { [`${first}.tolerations`]: [{ key: 'k', operator: 'Exists' }] },
    'claim with the v1 field exactly': { [first]: { name: 'r', exactly: { deviceClassName: 'c' } } },
  }),
  stableClaims.get('claim with firstAvailable in v1', 'claim-with-firstavailable'),
  stableClaims.create('claim made in v1', {
    spec: { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'c', count: 2 } }] } },
  }),
  claims.get('claim made in v1, in v1beta1', 'claim-made-in-v1'),
  claims.put('claim changes', 'claim', { [`${first}.count`]: 3 }),
  claims.put('claim gets a label', 'claim', { 'metadata.labels': { a: 'b' } }),
  claims.patch(
    'claim is allocated',
    'claim',
    { status: { allocation: { devices: { results: [{ request: 'r', driver: 'd.io', pool: 'p', device: 'd' }] } } } },
    'status',
  ),
  claims.table('claims as a table'),
  templates.create('template', { spec: claim }),
  templates.put('template changes', 'template', { 'spec.spec.devices.requests.0.count': 3 }),
  claims.create('claim with apiVersion v1 in the body', { apiVersion: 'resource.k8s.io/v1', kind: 'ResourceClaim' }),
  classes.create('class with apiVersion v1 in the body', { apiVersion: 'resource.k8s.io/v1', kind: 'DeviceClass' }),
  classes.create('class', { spec: { selectors: [{ cel: { expression: 'true' } }] } }),
];

const slice = {
  spec: {
    driver: 'd.io',
    nodeName: 'n',
    pool: { name: 'p', resourceSliceCount: 1 },
    devices: [{ name: 'd', basic: { attributes: { a: { int: 1 } }, capacity: { memory: { value: '1Gi' } } } }],
  },
};
const sliceCases = [
  slices.create('slice', slice),
  stableSlices.get('slice in v1', 'slice'),
  newerSlices.get('slice in v1beta2', 'slice'),
  slices.get('slice in v1beta1 again', 'slice'),
  ...slices.creates(slice, {
    'slice of all nodes': { 'spec.nodeName': '', 'spec.allNodes': true },
    'slice without properties': { 'spec.devices.0.basic': undefined },
    'slice with bad attributes': { 'spec.devices.0.basic.attributes': { 'a b': { int: 1 } } },
    'slice without a node': { 'spec.nodeName': undefined },
  }),
  slices.patch('slice changes', 'slice', { spec: { devices: [{ name: 'e', basic: { attributes: null } }] } }),
  slices.table('slice as a table', 'slice'),
];

const requestCases = [
  requests.create('pod certificate request', podRequest),
  requests.create('pod certificate request without a spec', {}),
  requests.table('pod certificate requests as a table'),
];

const lease = {
  leaseName: 'l',
  binaryVersion: '1.37.2',
  emulationVersion: '1.37.0',
  strategy: 'OldestEmulationVersion',
};
const candidateCases = [
  candidates.create('candidate', { spec: lease }),
  ...candidates.creates(
    { spec: lease },
    {
      'candidate with an empty spec': { spec: {} },
      'candidate with a bad name': { 'metadata.name': '..a b' },
      'candidate with malformed versions': { 'spec.binaryVersion': '1', 'spec.emulationVersion': 'v1' },
      'candidate with emulationVersion above binaryVersion': { 'spec.emulationVersion': '1.38.0' },
      'candidate without an emulated version': { 'spec.emulationVersion': undefined },
      'candidate with an unknown strategy': { 'spec.strategy': 'Odd' },
      'candidate with a third-party strategy': { 'spec.strategy': 'a.io/b', 'spec.emulationVersion': undefined },
      'candidate of a bad strategy': { 'spec.strategy': 'a_/b/c' },
    },
  ),
  candidates.patch('candidate changes its lease name', 'candidate', { spec: { leaseName: 'm' } }),
  candidates.patch('candidate changes', 'candidate', { spec: { binaryVersion: '1.38.0' } }),
  candidates.table('candidates as a table'),
];

const rules = new ResourceCases('/apis/resource.k8s.io/v1alpha3/devicetaintrules');
const olderCandidates = new ResourceCases('/apis/coordination.k8s.io/v1alpha2/namespaces/{ns}/leasecandidates');
const policies = new ResourceCases('/apis/admissionregistration.k8s.io/v1alpha1/mutatingadmissionpolicybindings');
const alphaCases = [
  rules.create('rule of v1alpha3', { spec: { taint: { key: 'k', effect: 'NoSchedule' } } }),
  olderCandidates.get('candidate in v1alpha2', 'candidate'),
  policies.create('policy binding of v1alpha1', { spec: { policyName: 'p' } }),
];

/** The alpha and beta versions that need no feature gate. Each gets a discovery case. */
const served = unstableVersions.filter((each) => endOf(each) > newestMinor && each.group !== 'scheduling.k8s.io');
const discoveryCases = [...new Set(served.map(apiVersionOf))].map((version): KindCase => ({
  title: `resources of ${version}`,
  method: 'GET',
  path: `/apis/${version}`,
}));

/** Cases for beta and alpha API versions, mostly of kinds that also have a stable version. */
export const betaGroup: KindGroup = {
  name: 'beta',
  server,
  cases: [...claimCases, ...sliceCases, ...requestCases, ...candidateCases, ...alphaCases, ...discoveryCases],
};

const older = new Writer(`${api}/resourceslices`, 'resource.k8s.io/v1beta1', 'ResourceSlice');
const newer = new Writer('/apis/resource.k8s.io/v1/resourceslices', 'resource.k8s.io/v1', 'ResourceSlice');
const { devices, ...pool } = slice.spec;
const taints = [{ key: 'k', effect: 'NoSchedule', timeAdded: '2026-01-01T00:00:00Z' }];

/** Cases in which field managers write one object through different API versions. */
export const betaApplyGroup: KindGroup = {
  name: 'beta-apply',
  server,
  managedFields: true,
  cases: [
    older.apply('apply in v1beta1', 'applied', slice),
    newer.apply('a second manager applies in v1', 'applied', { metadata: { labels: { a: 'b' } } }, 'two'),
    newer.apply(
      'the second manager applies conflicting devices',
      'applied',
      { spec: { ...pool, devices: [{ name: 'e' }] } },
      'two',
    ),
    newer.apply('the first manager applies in v1', 'applied', { spec: { ...pool, devices: [{ name: 'd', taints }] } }),
    older.get('slice in v1beta1', 'applied'),
    older.patch('patch in v1beta1', 'applied', { spec: { devices } }),
    older.apply('the first manager applies in v1beta1 again', 'applied', { spec: pool }),
    newer.get('slice in v1', 'applied'),
  ],
};
