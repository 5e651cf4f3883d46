import { changed, ResourceCases, type Changes, type KindCase, type KindGroup } from '../kind-case.ts';

const bundles = new ResourceCases('/apis/certificates.k8s.io/v1/clustertrustbundles');
const requests = new ResourceCases('/apis/certificates.k8s.io/v1/namespaces/{ns}/podcertificaterequests');
const rules = new ResourceCases('/apis/resource.k8s.io/v1/devicetaintrules');
const migrations = new ResourceCases('/apis/storagemigration.k8s.io/v1/storageversionmigrations');

/** A CA certificate. The tests do not need its private key. */
const authority = [
  '-----BEGIN CERTIFICATE-----',
  'MIIBbjCCARWgAwIBAgIUVL8G9KeKd8H4dt3MvTWaz7r2zWYwCgYIKoZIzj0EAwIw',
  'DDEKMAgGA1UEAwwBYTAgFw0yNjEyMjQwNDMzMjNaGA8yMTI2MTEzMDA0MzMyM1ow',
  'DDEKMAgGA1UEAwwBYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABCwgisO1zNIa',
  'NII/iBbBOmClNWeT1pypQXcMsZJA3mUaMZ5D7uOIjZctUHCeK6yE29qCJUO3OB+4',
  'i7hxBZFwtSijUzBRMB0GA1UdDgQWBBQyHZDq5RN3IqsuQgE+pQoxCa6n5zAfBgNV',
  'HSMEGDAWgBQyHZDq5RN3IqsuQgE+pQoxCa6n5zAPBgNVHRMBAf8EBTADAQH/MAoG',
  'CCqGSM49BAMCA0cAMEQCIBTsshtmaxlMThu6PksMSAmQO3Enqmk9coN6TcuBWY6E',
  'AiBEYCRLxxwdYYqwhe7M8foZFsS/zrhwauB2jHxTGaXURw==',
  '-----END CERTIFICATE-----',
  '',
].join('\n');

/** A leaf certificate, which is not a CA. */
const leaf = [
  '-----BEGIN CERTIFICATE-----',
  'MIIBbDCCARKgAwIBAgIUOc+ftJjLTmb1Vb57PnRoA70wmXUwCgYIKoZIzj0EAwIw',
  'DDEKMAgGA1UEAwwBbDAgFw0yNjEyMjQwNDMzMjNaGA8yMTI2MTEzMDA0MzMyM1ow',
  'DDEKMAgGA1UEAwwBbDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABL/PGvatFk4u',
  'DpiJBGkwm1YU2OXo9YkMLsO4Fa8mvbjoqQ7FTnxUOYib2SVhMup04iTcHAnY0E7A',
  'm2jYvNA+VYSjUDBOMB0GA1UdDgQWBBQ8OYYa2WWd9MYB5UnU/EOhM2z3ZzAfBgNV',
  'HSMEGDAWgBQ8OYYa2WWd9MYB5UnU/EOhM2z3ZzAMBgNVHRMBAf8EAjAAMAoGCCqG',
  'SM49BAMCA0gAMEUCIQCq7O80mKw+zCgmthhG/DLNxSoclmtb9iPw4zwYCE6krQIg',
  'KoskPo1B8ObENsu9xORwZrakL5vEXIv7rlclKZHgV+k=',
  '-----END CERTIFICATE-----',
  '',
].join('\n');

/** Certificate signing requests: one with a P-256 key, and one with a 2048-bit RSA key. */
const stub =
  'MIG6MGICAQAwADBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABJKrPPuE55lsBHFfkwZibm+1adVe4fsl8j3K1qU5/HmAP0M5L1On' +
  'jMNjvmf32Y+QOXdGhDYlCkpNnwCnUwTY/vGgADAKBggqhkjOPQQDAgNIADBFAiEA2xbn/ag6oXbQJp5dWzYKqMwyhCxE1rJY3Dvt' +
  'u2WfDDkCIBj37UX0DvcrA8ge0JmZ6c18woUqrnP0KQrPRNLJpldk';
const weakStub =
  'MIICRTCCAS0CAQAwADCCASIwDQYJKoZIhvcNAQEBBQADggEPADCCAQoCggEBAMPRKkZhrBJjZd3Ew0YZwnilWu8FfKiL65sprUte' +
  'xs1CfVucgpt28Ieudm4YQInx+1ZUBqPJFHyxbmqZb0cXuApC25mh5OgLaBZsTdohQNzszpD5+xoXZHvk26hPrW1zoDPm9c7qA6RS' +
  'P3V/9TAP4pSlaBlLytlLRCPoveZKBPN6YU0VGb0sGTuBxjy/gj8WrO/c046blVyEVV2fTz208fRCwdWgu23uWPCknN83TJBzJlq9' +
  'gUVV+NQz454wEDGsiLh7CWDzVziPba/sziaNgIBsVtR/OfKCm+CLs3Gu5SlJauDvwymoU21x0Ro244cu0wtiIAfnrwZGkLtGupbw' +
  '9UMCAwEAAaAAMA0GCSqGSIb3DQEBCwUAA4IBAQAcRMG9jiaYiSJSQZ8hDVRM29W9btCS96nNxbYJ2Xo6bd61cxglij8LqxmKqjYX' +
  '1Uo+d/5k3UY/A/RncIA+COJFXc4uxRHpIe4axCmOM3LCzYKCxcrJUEgzdUj9HBvii5SSU1xnqyqWPAMHu31Rno54tUHPC7K0p3kE' +
  'vQjHgNgAws0urlZMLejgTxikW4pebiXoFYqeWZBQInf1Onur0RdloHv8tpzByr8oodwgaArpYa9VXn33tLDVcwMmSJth2bb00jkb' +
  'f9ZR0RAGZHX0CZO5KJ5mLiK5fPtFFLQJ+741gIIKASq9WhOIBO4kn8b2fu2wPuTgqKrzA6JxxN/1qz8x';

/** Uses a patch, because these kinds refuse a PUT without a resource version. */
const patch = (cases: ResourceCases, title: string, name: string, changes: Changes, subresource = ''): KindCase =>
  cases.patch(title, name, changed({}, changes), subresource);

const bundle = { spec: { trustBundle: authority } };
const signerName = 'example.com/signer';
const ofSigner = { metadata: { name: 'example.com:signer:one' }, spec: { signerName, trustBundle: authority } };

const bundleCases = [
  bundles.create('bundle', bundle),
  bundles.create('bundle of a signer', ofSigner),
  ...bundles.creates(bundle, {
    'bundle without certificates': { 'spec.trustBundle': 'none' },
    'bundle with an empty spec': { spec: {} },
    'bundle with a certificate twice': { 'spec.trustBundle': authority + authority },
    'bundle with a non-CA certificate': { 'spec.trustBundle': authority + leaf },
    'bundle with a key': { 'spec.trustBundle': '-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n' },
    'bundle with broken bytes': {
      'spec.trustBundle': '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n',
    },
    'bundle with a colon in its name': { 'metadata.name': 'a:b' },
    'bundle of a signer with another name': { 'metadata.name': 'other', 'spec.signerName': signerName },
    'bundle of a bad signer': { 'metadata.name': 'signer:x', 'spec.signerName': 'signer' },
  }),
  patch(bundles, 'bundle changes its certificates', 'bundle', { 'spec.trustBundle': leaf }),
  patch(bundles, 'bundle changes its labels', 'bundle', { 'metadata.labels': { a: 'b' } }),
  bundles.table('bundles as a table'),
  bundles.delete('bundle is deleted', 'bundle'),
  bundles.delete('bundle of a signer is deleted', 'example.com:signer:one'),
];

export const podRequest = {
  spec: {
    signerName,
    podName: 'p',
    podUID: 'u',
    serviceAccountName: 's',
    serviceAccountUID: 'v',
    nodeName: 'n',
    nodeUID: 'w',
    maxExpirationSeconds: 3600,
    stubPKCS10Request: stub,
  },
};
const failed = {
  type: 'Failed',
  status: 'True',
  reason: 'Because',
  message: 'm',
  lastTransitionTime: '2026-01-01T00:00:00Z',
};

const requestCases = [
  requests.create('request', podRequest),
  ...requests.creates(podRequest, {
    'request with annotations': { 'spec.unverifiedUserAnnotations': { 'a.io/b': 'c' } },
    'request with bad annotations': { 'spec.unverifiedUserAnnotations': { b: 'c' } },
    'request with an empty spec': { spec: {} },
    'request without a lifetime': { 'spec.maxExpirationSeconds': undefined },
    'request with a lifetime above the maximum': { 'spec.maxExpirationSeconds': 8000000 },
    'request to a kubernetes.io signer for over a day': {
      'spec.signerName': 'kubernetes.io/x',
      'spec.maxExpirationSeconds': 100000,
    },
    'request for a bad pod': { 'spec.podName': 'P_', 'spec.podUID': '' },
    'request with a weak key': { 'spec.stubPKCS10Request': weakStub },
    'request with broken bytes': { 'spec.stubPKCS10Request': 'AAAA' },
  }),
  patch(requests, 'request changes', 'request', { 'spec.podName': 'other' }),
  patch(
    requests,
    'request gets a condition of an unknown type',
    'request',
    { status: { conditions: [{ ...failed, type: 'X' }] } },
    'status',
  ),
  patch(
    requests,
    'request gets a Failed condition with status False',
    'request',
    { status: { conditions: [{ ...failed, status: 'False' }] } },
    'status',
  ),
  patch(
    requests,
    'request is issued without a certificate',
    'request',
    { status: { conditions: [{ ...failed, type: 'Issued' }] } },
    'status',
  ),
  patch(
    requests,
    'request is issued an unrelated certificate',
    'request',
    { status: { conditions: [{ ...failed, type: 'Issued' }], certificateChain: leaf } },
    'status',
  ),
  patch(
    requests,
    'request fails with a certificate',
    'request',
    { status: { conditions: [failed], certificateChain: leaf } },
    'status',
  ),
  patch(requests, 'request fails', 'request', { status: { conditions: [failed] } }, 'status'),
  patch(requests, 'request loses its Failed condition', 'request', { 'status.conditions': null }, 'status'),
  requests.table('requests as a table'),
  requests.delete('request is deleted', 'request'),
];

const rule = { spec: { deviceSelector: { driver: 'd.io' }, taint: { key: 'k', value: 'v', effect: 'NoExecute' } } };
const ruleCases = [
  rules.create('rule', rule),
  ...rules.creates(rule, {
    'rule without a deviceSelector': { 'spec.deviceSelector': undefined },
    'rule with an empty spec': { spec: {} },
    'rule with an unknown effect': { 'spec.taint.effect': 'Odd' },
    'rule for bad devices': { 'spec.deviceSelector': { driver: 'D_', pool: 'P_', device: 'X_' } },
  }),
  patch(rules, 'rule changes its effect', 'rule', { 'spec.taint.effect': 'NoSchedule' }),
  patch(
    rules,
    'rule gets a status',
    'rule',
    { status: { conditions: [{ ...failed, type: 'EvictionInProgress' }] } },
    'status',
  ),
  rules.table('rules as a table', 'rule'),
  rules.delete('rule is deleted', 'rule'),
];

const migration = { spec: { resource: { group: 'apps', resource: 'deployments' } } };
const running = { ...failed, type: 'Running' };
const migrationCases = [
  migrations.create('migration', migration),
  ...migrations.creates(migration, {
    'migration of the core group': { 'spec.resource': { group: '', resource: 'pods' } },
    'migration with an empty spec': { spec: {} },
    'migration of a bad resource': { 'spec.resource': { group: 'A_', resource: 'B_' } },
  }),
  patch(migrations, 'migration changes', 'migration', { 'spec.resource.resource': 'daemonsets' }),
  patch(
    migrations,
    'migration begins',
    'migration',
    { status: { resourceVersion: '7', conditions: [running] } },
    'status',
  ),
  patch(
    migrations,
    'migration gets another resourceVersion',
    'migration',
    { status: { resourceVersion: '8' } },
    'status',
  ),
  patch(
    migrations,
    'migration gets a bad resourceVersion',
    'migration-of-the-core-group',
    { status: { resourceVersion: '0x' } },
    'status',
  ),
  patch(
    migrations,
    'migration both fails and succeeds',
    'migration',
    { status: { resourceVersion: '7', conditions: [failed, { ...failed, type: 'Succeeded' }] } },
    'status',
  ),
  migrations.table('migrations as a table'),
  migrations.delete('migration is deleted', 'migration'),
];

/** The kinds that came with Kubernetes 1.37. */
export const trustGroup: KindGroup = {
  name: 'trust',
  cases: [...bundleCases, ...requestCases, ...ruleCases, ...migrationCases],
};
