import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { countCalls } from '../../../base/testing/effort.ts';
import { InformerFactory } from '../../../client/informer.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { ingresses, services } from '../../../client/resources.ts';
import { FakeApiServer } from '../../../client/testing/fake-api-server.ts';
import { RecentObjects } from './recent-objects.ts';

void t.test('a request that gives up on the first lists leaves no waiter in the informers', async (t) => {
  const api = new FakeApiServer([services, ingresses]);
  const client = createKubeClient({ servers: [await api.listen()] });
  const objects = new RecentObjects(client, silentLog);
  t.teardown(async () => {
    await objects.stop();
    await client.close();
    await api.close();
  });
  const patient = objects.get(new AbortController().signal);
  const impatient = new AbortController();
  let refused: Promise<unknown> = Promise.resolve();
  t.equal(
    countCalls(InformerFactory.prototype, 'synced', () => void (refused = objects.get(impatient.signal))),
    0,
  );
  impatient.abort();
  await t.rejects(refused, { message: /^no API server answers$/ });
  t.strictSame(await patient, { services: [], ingresses: [] });
});
