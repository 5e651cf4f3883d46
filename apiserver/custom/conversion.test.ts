import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import t from 'tap';
import { cronTabs, definitionsPath, waitServed } from '../testing/custom-definitions.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { eventually } from '../../testing/eventually.ts';
import { seededRandom } from '../../base/random.ts';
import { largeBytes } from '../storage/large-bytes.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import { startTestServer } from '../../testing/api-server.ts';

interface Review {
  apiVersion: string;
  kind: string;
  request: { uid: string; desiredAPIVersion: string; objects: KubeObject[] };
}

/** v1 has `spec.image`; v2 has it as `spec.picture`. */
function converted(object: KubeObject, apiVersion: string): KubeObject {
  if (!object['spec']) return { ...object, apiVersion };
  const { image, picture, ...rest } = object['spec'] as Record<string, unknown>;
  const named = apiVersion.endsWith('/v1') ? { image: image ?? picture } : { picture: picture ?? image };
  return { ...object, apiVersion, spec: { ...rest, ...named } };
}

interface Converter {
  readonly server: Server;
  readonly url: string;
  /** the number of objects in each call of the webhook */
  readonly calls: number[];
  /** if set, overrides the webhook's normal response */
  answer: ((review: Review) => object) | undefined;
}

async function startConverter(tls: { cert: string; key: string }): Promise<Converter> {
  const converter: { -readonly [K in keyof Converter]: Converter[K] } = {
    server: createServer(tls),
    url: '',
    calls: [],
    answer: undefined,
  };
  converter.server.on('request', (request, response) => {
    let text = '';
    request.on('data', (chunk: Buffer) => (text += chunk.toString()));
    request.on('end', () => {
      const review = JSON.parse(text) as Review;
      const { uid, objects, desiredAPIVersion } = review.request;
      converter.calls.push(objects.length);
      const convertedObjects = objects.map((object) => converted(object, desiredAPIVersion));
      const own = { uid, result: { status: 'Success' }, convertedObjects };
      const { apiVersion, kind } = review;
      response.end(JSON.stringify({ apiVersion, kind, response: converter.answer?.(review) ?? own }));
    });
  });
  await new Promise<void>((resolve) => converter.server.listen(0, '127.0.0.1', resolve));
  converter.url = `https://127.0.0.1:${(converter.server.address() as AddressInfo).port}/convert`;
  return converter;
}

const group = '/apis/stable.example.com';
const path = (version: string): string => `${group}/${version}/namespaces/default/crontabs`;
const schema = (...fields: string[]): object => ({
  openAPIV3Schema: {
    type: 'object',
    properties: {
      spec: { type: 'object', properties: Object.fromEntries(fields.map((field) => [field, { type: 'string' }])) },
    },
  },
});
const v2 = { name: 'v2', served: true, storage: false, schema: schema('picture') };
const v1 = { name: 'v1', served: true, storage: true, schema: schema('image'), deprecated: true };
const specOf = ({ json }: { json: KubeObject }): unknown => json['spec'];

void t.test('a custom resource with several versions', async (t) => {
  const etcd = new MemoryEtcd();
  const server = await startTestServer({ etcdClient: etcd.client() });
  const webhook = await startConverter(await server.ca.issue('CN=webhook'));
  t.teardown(async () => {
    webhook.server.closeAllConnections();
    webhook.server.close();
    await server.stop();
  });
  const { admin } = server;
  const definition = cronTabs();
  const conversion = {
    strategy: 'Webhook',
    webhook: {
      conversionReviewVersions: ['v1'],
      clientConfig: { url: webhook.url, caBundle: Buffer.from(server.ca.cert).toString('base64') },
    },
  };
  definition['spec'] = { ...(definition['spec'] as object), versions: [v1, v2], conversion };
  t.equal((await admin.request('POST', definitionsPath, { body: definition })).status, 201);
  await waitServed(admin, 'crontabs.stable.example.com');
  const post = (version: string, name: string, spec: object): ReturnType<typeof admin.request> =>
    admin.request('POST', path(version), {
      body: { apiVersion: `stable.example.com/${version}`, kind: 'CronTab', metadata: { name }, spec },
    });

  await t.test('discovery prefers the newer version; a request for the deprecated one gets a warning', async (t) => {
    t.hasStrict((await admin.request('GET', group)).json, { preferredVersion: { version: 'v2' } });
    const { headers } = await admin.request('GET', path('v1'));
    const text = 'stable.example.com/v1 CronTab is deprecated; use stable.example.com/v2 CronTab';
    t.equal(headers.get('warning'), `299 - "${text}"`);
  });

  await t.test('objects are stored in one version and served in both', async (t) => {
    t.strictSame(specOf(await post('v2', 'two', { picture: 'p' })), { picture: 'p' });
    t.strictSame(specOf(await admin.request('GET', `${path('v1')}/two`)), { image: 'p' });
    await post('v1', 'one', { image: 'i' });
    t.strictSame(specOf(await admin.request('GET', `${path('v2')}/one`)), { picture: 'i' });
    const { json } = await admin.request('GET', path('v2'));
    t.hasStrict(json['items'], [
      { apiVersion: 'stable.example.com/v2', spec: { picture: 'i' } },
      { apiVersion: 'stable.example.com/v2', spec: { picture: 'p' } },
    ]);
    const patched = await admin.request('PATCH', `${path('v2')}/one`, {
      body: { spec: { picture: 'new' } },
      contentType: 'application/merge-patch+json',
    });
    t.strictSame(specOf(patched), { picture: 'new' });
    t.strictSame(specOf(await admin.request('GET', `${path('v1')}/one`)), { image: 'new' });
  });

  await t.test('a watch delivers objects in the API version that it requested', async (t) => {
    const { json } = await admin.request('GET', path('v2'));
    const abort = new AbortController();
    const query = `watch=true&resourceVersion=${json.metadata?.resourceVersion}`;
    const watch = admin.watch(`${path('v2')}?${query}`, abort.signal);
    const next = watch.next();
    await post('v1', 'seen', { image: 's' });
    t.hasStrict((await next).value, { object: { apiVersion: 'stable.example.com/v2', spec: { picture: 's' } } });
    abort.abort();
  });

  await t.test('failures and wrong responses of a webhook are reported with Kubernetes’ messages', async (t) => {
    const head = 'conversion webhook for stable.example.com/v2, Kind=CronTab';
    const rows: [string, (review: Review) => object, string][] = [
      [
        'it reports a failure',
        ({ request }) => ({ uid: request.uid, result: { status: 'Failed', message: 'no' } }),
        'failed: no',
      ],
      [
        'it answers with another UID',
        () => ({ uid: 'x', result: { status: 'Success' } }),
        'failed: expected response.uid=',
      ],
      [
        'it loses objects',
        ({ request }) => ({ uid: request.uid, result: { status: 'Success' }, convertedObjects: [] }),
        'returned 0 objects, expected 1',
      ],
      [
        'it renames objects',
        ({ request }) => ({
          uid: request.uid,
          result: { status: 'Success' },
          convertedObjects: request.objects.map((object) => ({
            ...converted(object, request.desiredAPIVersion),
            metadata: { ...object.metadata, name: 'other' },
          })),
        }),
        'returned invalid object at index 0: must have the same name: bad != other',
      ],
    ];
    for (const [title, answer, why] of rows) {
      webhook.answer = answer;
      const { status, json } = await post('v2', 'bad', { picture: 'x' });
      t.equal(status, 500, title);
      t.ok(String(json['message']).startsWith(`${head} ${why}`), `${title}: ${String(json['message'])}`);
    }
    webhook.answer = undefined;
  });

  await t.test('writes in random versions have the same results as in one version', async (t) => {
    const withDefault = (version: typeof v2, field: string): object => {
      const properties = {
        [field]: { type: 'string' },
        note: { type: 'string' },
        max: { type: 'string', default: '9' },
      };
      const openAPIV3Schema = { type: 'object', properties: { spec: { type: 'object', properties } } };
      return { ...version, schema: { openAPIV3Schema } };
    };
    const merge = 'application/merge-patch+json';
    const body = { spec: { versions: [withDefault(v1, 'image'), withDefault(v2, 'picture')] } };
    await admin.request('PATCH', `${definitionsPath}/crontabs.stable.example.com`, { body, contentType: merge });
    const random = seededRandom(1);
    const some = (value: string): string | undefined => (random.next() < 0.5 ? value : undefined);
    for (let round = 0; round < 9; round++) {
      const annotations = { padding: 'x'.repeat(round === 0 ? largeBytes : 1) };
      for (let step = 0; step < 10; step++) {
        const value = String(random.below(3));
        const spec = { image: some(value), note: some(value) };
        const metadata = { labels: { a: value }, annotations };
        const isApply = step === 0 || random.next() < 0.8;
        const query = `fieldManager=m${random.below(2)}${isApply && random.next() < 0.5 ? '&force=true' : ''}`;
        const write = async (name: string, version: string): Promise<unknown> => {
          const object = { kind: 'CronTab', metadata: { name, ...(step % 3 === 0 && metadata) }, spec };
          const { status } = await admin.request('PATCH', `${path(version)}/${name}?${query}`, {
            body: converted(object, `stable.example.com/${version}`),
            contentType: isApply ? 'application/apply-patch+yaml' : merge,
          });
          const { json } = await admin.request('GET', `${path('v1')}/${name}`);
          return { status, spec: json['spec'], labels: json.metadata?.labels };
        };
        const mixed = await write(`mixed-${round}`, random.next() < 0.5 ? 'v1' : 'v2');
        t.strictSame(mixed, await write(`plain-${round}`, 'v1'), `round ${round}, step ${step}`);
      }
    }
  });

  await t.test('an update that changes nothing stores new defaults, once', async (t) => {
    const contentType = 'application/merge-patch+json';
    const setDefault = (value: string): Promise<unknown> => {
      const patch = (i: number): object => {
        const path = `/spec/versions/${i}/schema/openAPIV3Schema/properties/spec/properties/late`;
        return { op: 'add', path, value: { type: 'string', default: value } };
      };
      const change = { body: [patch(0), patch(1)], contentType: 'application/json-patch+json' };
      return admin.request('PATCH', `${definitionsPath}/crontabs.stable.example.com`, change);
    };
    const touch = async (url: string): Promise<unknown> =>
      (await admin.request('PATCH', url, { body: {}, contentType })).json.metadata?.resourceVersion;
    const urls = [`${path('v1')}/one`, `${path('v2')}/seen`];
    await setDefault('old');
    for (const url of urls) t.equal(await touch(url), await touch(url));
    await setDefault('new');
    for (const url of urls) t.hasStrict((await admin.request('GET', url)).json, { spec: { late: 'old' } });
  });

  await t.test('an update in the storage version needs no webhook, whatever version its managers used', async (t) => {
    webhook.answer = ({ request }) => ({ uid: request.uid, result: { status: 'Failed' } });
    const change = { body: { spec: { image: 'q' } }, contentType: 'application/merge-patch+json' };
    t.hasStrict((await admin.request('PATCH', `${path('v1')}/two`, change)).json, { spec: { image: 'q' } });
    webhook.answer = undefined;
  });

  await t.test('the conversion strategy None changes only apiVersion', async (t) => {
    const name = `${definitionsPath}/crontabs.stable.example.com`;
    const versions = [
      { ...v1, schema: schema('both') },
      { ...v2, schema: schema('both') },
    ];
    const body = { spec: { conversion: { strategy: 'None', webhook: null }, versions } };
    const patched = await admin.request('PATCH', name, { body, contentType: 'application/merge-patch+json' });
    t.equal(patched.status, 200, patched.text);
    await post('v1', 'plain', { both: 'b' });
    const { json } = await admin.request('GET', `${path('v2')}/plain`);
    t.hasStrict(json, { apiVersion: 'stable.example.com/v2', spec: { both: 'b' } });
  });

  await t.test('a dry run loses the fields that the storage version lacks, as a write does', async (t) => {
    const contentType = 'application/merge-patch+json';
    const versions = [{ ...v1, schema: schema('both') }, { ...v2, schema: schema('both', 'newer') }]; // prettier-ignore
    const name = `${definitionsPath}/crontabs.stable.example.com`;
    await admin.request('PATCH', name, { body: { spec: { versions } }, contentType });
    const spec = { both: 'c', newer: 'n' };
    const body = { apiVersion: 'stable.example.com/v2', kind: 'CronTab', metadata: { name: 'dry' }, spec };
    const query = '?dryRun=All&fieldValidation=Strict';
    const created = await admin.request('POST', path('v2') + query, { body });
    t.strictSame(specOf(created), { both: 'c' });
    const patched = await admin.request('PATCH', `${path('v2')}/plain${query}`, { body: { spec }, contentType });
    t.strictSame(specOf(patched), { both: 'c' });
    t.strictSame(specOf(await admin.request('GET', `${path('v2')}/plain`)), { both: 'b' });
  });

  await t.test('a field manager keeps the fields that it applied in a version that is no longer served', async (t) => {
    const apply = (version: string, manager: string, spec: object): ReturnType<typeof admin.request> =>
      admin.request('PATCH', `${path(version)}/applied?fieldManager=${manager}`, {
        body: { apiVersion: `stable.example.com/${version}`, kind: 'CronTab', metadata: { name: 'applied' }, spec },
        contentType: 'application/apply-patch+yaml',
      });
    t.equal((await apply('v1', 'old', { both: 'b' })).status, 201);
    const versions = [
      { ...v1, served: false, storage: false, schema: schema('both') },
      { ...v2, storage: true, schema: schema('both', 'added') },
    ];
    const change = { body: { spec: { versions } }, contentType: 'application/merge-patch+json' };
    await admin.request('PATCH', `${definitionsPath}/crontabs.stable.example.com`, change);
    await eventually('v1 is gone', async () => (await admin.request('GET', path('v1'))).status === 404);
    t.equal((await apply('v2', 'other', { both: 'c' })).status, 409);
    const { json } = await apply('v2', 'other', { added: 'a' });
    t.hasStrict(json, { code: 500, message: '.spec.added: field not declared in schema' });
    t.notMatch(specOf(await apply('v2', 'old', {})), { both: /^b$/ });
  });

  await t.test('a CRD can be deleted without its webhook, even if the storage version is not served', async (t) => {
    webhook.answer = ({ request }) => ({ uid: request.uid, result: { status: 'Failed' } });
    await admin.request('DELETE', path('v2')); // the objects that are stored in v1 would need the webhook
    await post('v2', 'last', { both: 'b' });
    const name = `${definitionsPath}/crontabs.stable.example.com`;
    const versions = [
      { ...v1, storage: false },
      { ...v2, served: false, storage: true },
    ];
    const change = { body: { spec: { versions, conversion } }, contentType: 'application/merge-patch+json' };
    t.equal((await admin.request('PATCH', name, change)).status, 200);
    await eventually('v2 is gone', async () => (await admin.request('GET', path('v2'))).status === 404);
    await admin.request('DELETE', name);
    await eventually('the CRD is gone', async () => (await admin.request('GET', name)).status === 404);
  });
});
