import t from 'tap';
import { seededRandom } from '../base/random.ts';
import { startTestServer } from '../testing/api-server.ts';
import { answerParser } from './answer-parser.ts';
import { resourceClaims, resourcePath } from './resources.ts';

void t.test(
  "a claim that a controller reads and writes back keeps the integers in its driver's parameters",
  async (t) => {
    const { admin, kubeClient, stop } = await startTestServer();
    t.teardown(stop);
    const random = seededRandom(1);
    const digits = (count: number): string => Array.from({ length: count }, () => random.below(10)).join('');
    const ids = Array.from(
      { length: 50 },
      (_, i) => `${i % 2 ? '-' : ''}${1 + random.below(8)}${digits(14 + random.below(5))}`,
    );
    const parameters = `{"ids":[${ids.join()}]}`;
    const devices = `{"config":[{"opaque":{"driver":"gpu.example.com","parameters":${parameters}}}]}`;
    await admin.request('POST', resourcePath(resourceClaims, 'default'), {
      body: `{"metadata":{"name":"gpu"},"spec":{"devices":${devices}}}`,
    });
    const claims = (await kubeClient()).resource(resourceClaims);
    await claims.update(await claims.get('gpu', 'default'));
    for await (const event of claims.watch({})) {
      if (event.type === 'ADDED') await claims.update(event.object);
      break;
    }
    t.match((await admin.request('GET', resourcePath(resourceClaims, 'default', 'gpu'))).text, parameters);
  },
);

void t.test('answerParser rounds integers above 2^53 in fields that do not belong to a device driver', (t) => {
  for (const path of ['/apis/resource.k8s.io/v1/resourceclaims', '/api/v1/pods'])
    t.strictSame(answerParser(path)('[{"count":1152921504606846977}]'), [{ count: 2 ** 60 }]);
  t.end();
});
