import t from 'tap';
import { decodeObject, protobufMediaType } from '../../../api/codec/protobuf.ts';
import { seededRandom } from '../../../base/random.ts';
import { startTestServer } from '../../../testing/api-server.ts';

const pathIn = (version: string) => `/apis/autoscaling/${version}/namespaces/default/horizontalpodautoscalers`;
const contents = (list: unknown) =>
  (list as { items: Record<string, unknown>[] }).items.map(({ metadata, spec }) => ({ metadata, spec }));

void t.test('a protobuf list equals the JSON list, whatever was listed or changed before', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  const random = seededRandom(1);
  for (let round = 0; round < 60; round++) {
    if (round % 5 === 0) {
      const name = `a${random.below(3)}`;
      const spec = { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name }, maxReplicas: round + 1 };
      const body = { apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler', metadata: { name }, spec };
      const applying = { body, contentType: 'application/apply-patch+yaml' };
      await admin.request('PATCH', `${pathIn('v2')}/${name}?fieldManager=test`, applying);
    }
    const path = pathIn(`v${1 + random.below(2)}`);
    const as = random.below(2) === 0 ? '' : ';as=PartialObjectMetadataList;g=meta.k8s.io;v=v1';
    const list = (mediaType: string) => admin.fetch('GET', path, { headers: { accept: mediaType + as } });
    const json = await (await list('application/json')).json();
    const protobuf = decodeObject(new Uint8Array(await (await list(protobufMediaType)).arrayBuffer()));
    t.strictSame(contents(protobuf), contents(json), `round ${round}: ${path}${as}`);
    t.not(contents(json).length, 0);
  }
});
