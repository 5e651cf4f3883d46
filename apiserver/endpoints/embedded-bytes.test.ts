/** Go clients compare the bytes of an embedded object with their own encoding, as the DaemonSet controller does. */
import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { startTestServer } from '../../testing/api-server.ts';

const revisions = '/apis/apps/v1/namespaces/default/controllerrevisions';
/** characters as Go's encoding/json writes them inside a string */
const pieces = String.raw`a é 日 / ' \u0026 \u003c \u003e \u2028 \u2029 \u0001 \b \f \n \t \" \\`.split(' ');

void t.test('an embedded object that Go encoded comes back with the same bytes in each form', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const random = seededRandom(1);
  const text = () => Array.from({ length: 8 }, () => pieces[random.below(pieces.length)]).join('');
  for (let round = 0; round < 20; round++) {
    const name = `r${round}`;
    const data = `{"z${text()}":["${text()}",1.5,9007199254740993],"a":{"b":"${text()}"}}`;
    const body = `{"metadata":{"name":"${name}"},"revision":1,"data":${data}}`;
    const path = `${revisions}/${name}`;
    const patch = { body: { revision: 2 }, contentType: 'application/merge-patch+json' };
    const answers = {
      'dry run': await server.admin.request('POST', `${revisions}?dryRun=All`, { body }),
      create: await server.admin.request('POST', revisions, { body }),
      patch: await server.admin.request('PATCH', path, patch),
      get: await server.admin.request('GET', path),
      list: await server.admin.request('GET', revisions),
      protobuf: await server.admin.request('GET', path, { headers: { accept: 'application/vnd.kubernetes.protobuf' } }),
    };
    const changed = Object.entries(answers).filter(([, answer]) => !answer.text.includes(data));
    t.strictSame(changed, [], data);
  }
});
