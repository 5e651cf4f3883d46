/** Regression tests for harmful requests that the fuzzer (`npm run fuzz`) found. */
import t from 'tap';
import { systemClock } from '../base/clock.ts';
import { startTestServer } from '../testing/api-server.ts';
import type { RestRequest } from '../client/rest-client.ts';

const reviews = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
const nodes = '/api/v1/nodes';
const spec = { nonResourceAttributes: { verb: 'get', path: '/' } };
const token = Buffer.from('{"v":"meta.k8s.io/v1","rv":1e999,"start":"x"}').toString('base64url');
const aliased = `a: &a [${'x,'.repeat(30_000)}x]\nb: [${Array(90).fill('*a').join(',')}]\n`;

const long = `a: [${'x,'.repeat(500_000)}x]\n`;

const oneNumber = '1'.repeat(900_000);
const slashes = '/'.repeat(900_000);
const noEnds = Buffer.from(`-----BEGIN CERTIFICATE REQUEST-----${' '.repeat(300_000)}\n`.repeat(3)).toString('base64');
const repeatedKeys = Array.from({ length: 100_000 }, (_, i) => `"k${i}":1`).join(',');
const podWith = (spec: object): RestRequest => ({
  body: { metadata: { name: 'x' }, spec: { containers: [{ name: 'c', image: 'i' }], ...spec } },
});
const files = (path: (i: number) => string): object => ({
  volumes: [
    {
      name: 'v',
      configMap: { name: 'm', items: Array.from({ length: 50_000 }, (_, i) => ({ key: 'k', path: path(i) })) },
    },
  ],
});
const ports = Array.from({ length: 50_000 }, () => ({ containerPort: 80 }));
const oddValues = { key: 'a', operator: 'In', values: Array.from({ length: 200_000 }, () => '-') };
const oddTerm = { weight: 1, preference: { matchExpressions: [oddValues] } };
const dryRun = '/api/v1/namespaces/default/pods?dryRun=All';
/** a quadratic algorithm would take minutes on these inputs */
const answerMsMax = 30_000;

type Case = readonly [title: string, method: string, path: string, options: RestRequest, outcome: object];
const cases: readonly Case[] = [
  [
    'an unknown field whose name is invalid in a Warning header',
    'POST',
    reviews,
    { body: { spec, 'ü\u0000💥': 1 } },
    { kind: 'SelfSubjectAccessReview' },
  ],
  [
    'a resourceVersion that overflows',
    'GET',
    `${nodes}?resourceVersion=99999999999999999999`,
    {},
    { message: /value out of range/ },
  ],
  ['a limit that overflows', 'GET', `${nodes}?limit=99999999999999999999`, {}, { code: 400 }],
  ['a continue token whose resourceVersion is Infinity', 'GET', `${nodes}?continue=${token}`, {}, { code: 400 }],
  [
    'YAML with excessive alias expansion',
    'POST',
    nodes,
    { body: aliased, contentType: 'application/yaml' },
    { code: 400, message: /excessive aliasing/ },
  ],
  [
    'YAML that would take seconds to read',
    'POST',
    nodes,
    { body: long, contentType: 'application/yaml' },
    { code: 400, message: /document is too long/ },
  ],
  [
    'YAML whose merge key (<<) has a number as its value',
    'POST',
    nodes,
    { body: '<<: 3\nkind: Node\n', contentType: 'application/yaml' },
    { code: 400, message: /map merge requires map or sequence of maps/ },
  ],
  [
    'a CRD without a spec',
    'POST',
    '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
    { body: { metadata: { name: 'x' } } },
    { code: 422 },
  ],
  [
    'an API group with the same first label as a known one',
    'POST',
    '/apis/rbac.authorization.k8s.io/v1/clusterroles',
    { body: { apiVersion: 'rbac.example.com/v1', kind: 'ClusterRole', metadata: { name: 'x' } } },
    { code: 400, message: /no kind "ClusterRole" is registered for version "rbac.example.com\/v1"/ },
  ],
  [
    'a JSON patch that moves the object into itself',
    'PATCH',
    '/api/v1/namespaces/default',
    { body: [{ op: 'move', from: '', path: '/apiVersion' }], contentType: 'application/json-patch+json' },
    { code: 422 },
  ],
  [
    'a null apiGroup in an Ingress backend',
    'POST',
    '/apis/networking.k8s.io/v1/namespaces/default/ingresses',
    {
      body: {
        metadata: { name: 'x' },
        spec: { defaultBackend: { resource: { apiGroup: null, kind: 'Bucket', name: 'b' } } },
      },
    },
    { kind: 'Ingress' },
  ],
  [
    'a timeout parameter of a million digits',
    'GET',
    `/livez?timeout=${oneNumber}`,
    {},
    { code: 400, message: /invalid timeout/ },
  ],
  ['a million slashes in a discovery path', 'GET', `/apis${slashes}apps`, {}, { kind: 'APIGroup' }],
  ['a million slashes in an OpenAPI path', 'GET', `/openapi/v3/x${slashes}x`, {}, {}],
  [
    'a signing request of PEM BEGIN lines without END',
    'POST',
    '/apis/certificates.k8s.io/v1/certificatesigningrequests',
    { body: { metadata: { name: 'x' }, spec: { request: noEnds, signerName: 'a.b/c', usages: ['client auth'] } } },
    { code: 422, message: /PEM block type must be CERTIFICATE REQUEST/ },
  ],
  [
    'a hundred thousand duplicate keys',
    'POST',
    reviews,
    { body: `{"spec":{"nonResourceAttributes":{"verb":"get"}},"x":{${repeatedKeys},${repeatedKeys}}}` },
    { kind: 'SelfSubjectAccessReview' },
  ],
  ['a volume with 50,000 equal paths', 'POST', dryRun, podWith(files(() => 'a')), { kind: 'Pod' }],
  ['a volume with 50,000 paths', 'POST', dryRun, podWith(files((i) => `a${i}`)), { kind: 'Pod' }],
  [
    'a pod whose ports are all the same',
    'POST',
    dryRun,
    podWith({ containers: [{ name: 'c', image: 'i', ports }] }),
    { kind: 'Pod' },
  ],
  [
    'a valid pod with 200,000 warnings',
    'POST',
    dryRun,
    podWith({ affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [oddTerm] } } }),
    { kind: 'Pod' },
  ],
  [
    'a pod with 2,000 errors',
    'POST',
    dryRun,
    podWith({ containers: [{ name: 'c', image: 'i', ports: Array.from({ length: 2000 }, () => ({})) }] }),
    { code: 422, details: { causes: { length: 1001 } }, message: /the list is truncated]$/ },
  ],
  [
    'a patch that adds a million errors',
    'PATCH',
    '/api/v1/namespaces/default',
    {
      body: { metadata: { finalizers: Array.from({ length: 700_000 }, () => '-') } },
      contentType: 'application/merge-patch+json',
    },
    { code: 422, details: { causes: { length: 1001 } } },
  ],
];

t.setTimeout(300_000); // only catches a hang; busy machines are slow
void t.test('hostile input gets a response', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  // admission refuses pods until the default service account exists
  await server.admin.request('POST', '/api/v1/namespaces/default/serviceaccounts', {
    body: { metadata: { name: 'default' } },
  });
  for (const [title, method, path, options, outcome] of cases) {
    const startMs = systemClock.monotonicMs();
    t.match((await server.admin.request(method, path, options)).json, outcome, title);
    const tookMs = systemClock.monotonicMs() - startMs;
    t.ok(tookMs < answerMsMax, `${title}: ${tookMs} ms`);
  }
  t.equal((await server.admin.request('GET', '/readyz')).status, 200);
});
