import t from 'tap';
import { parse } from 'yaml';
import { startTestServer } from '../../../testing/api-server.ts';

const path = '/api/v1/namespaces/default/configmaps';
/** each object gets this annotation, so that the list is too large for one chunk of the response */
const long = 'x'.repeat(100_000);
const names = ['a', 'b', 'c', 'd', 'e', 'f'];
const group = 'g=meta.k8s.io;v=v1';

void t.test('in each response format, a list that spans several chunks has every item exactly once', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  for (const name of names) {
    const metadata = { name, annotations: { long }, labels: { part: 'yes' } };
    await admin.request('POST', path, { body: { metadata, data: { name } } });
  }
  type Item = { metadata: { name: string } };
  const forms: readonly [accept: string, kind: string, itemsOf: (list: never) => Item[]][] = [
    ['application/json', 'ConfigMapList', ({ items }: { items: Item[] }) => items],
    [`application/json;as=PartialObjectMetadataList;${group}`, 'PartialObjectMetadataList', ({ items }) => items],
    [
      `application/json;as=Table;${group}`,
      'Table',
      ({ rows }: { rows: { object: Item }[] }) => rows.map((r) => r.object),
    ],
  ];
  for (const [accept, kind, itemsOf] of forms) {
    const query = { headers: { accept } };
    const { json, text } = await admin.request('GET', `${path}?labelSelector=part%3Dyes`, query);
    t.equal(json.kind, kind);
    t.strictSame(
      itemsOf(json as never).map(({ metadata }) => metadata.name),
      names,
    );
    t.equal(text, `${JSON.stringify(json)}\n`, 'the body is compact JSON and a newline');
    for (const limit of [1, names.length]) {
      const pretty = await admin.request('GET', `${path}?labelSelector=part%3Dyes&pretty=true&limit=${limit}`, query);
      t.ok(pretty.text === `${JSON.stringify(pretty.json, undefined, 2)}\n`, 'pretty=true indents it');
      t.strictSame(itemsOf(pretty.json as never), itemsOf(json as never).slice(0, limit));
      const headers = { accept: accept.replace('json', 'yaml') };
      const yaml = await admin.request('GET', `${path}?labelSelector=part%3Dyes&limit=${limit}`, { headers });
      t.strictSame(itemsOf(parse(yaml.text) as never), itemsOf(json as never).slice(0, limit), 'YAML');
    }
  }
});
