import { join } from 'node:path';
import t from 'tap';
import { createKubeClient } from '../../client/kube-client.ts';
import { pods } from '../../client/resources.ts';
import { FakeApiServer } from '../../client/testing/fake-api-server.ts';
import { FakeStatus } from '../../client/testing/fake-store.ts';
import { eventually } from '../../testing/eventually.ts';
import { kuorum, startKuorum } from '../../testing/local-cluster.ts';

t.setTimeout(700_000); // only catches a hang; the command may first rebuild its bundle

void t.test('kuorum logs exits with 1 if a log cannot be read, and -f says if it waits for a pod', async (t) => {
  const api = new FakeApiServer([pods]);
  api.intercept = (_, path) => (path.endsWith('/log') ? new FakeStatus(403, 'Forbidden', 'forbidden') : undefined);
  const server = await api.listen();
  t.teardown(() => api.close());
  const client = createKubeClient({ servers: [server] });
  const container = { name: 'app', image: '', imageID: '', ready: true, restartCount: 0, containerID: 'c' };
  await client.resource(pods).create({
    metadata: { name: 'web', namespace: 'default' },
    status: { containerStatuses: [{ ...container, state: { running: {} } }] },
  });
  await client.close();
  const config = JSON.stringify({
    clusters: [{ name: 'a', cluster: { server } }],
    contexts: [{ name: 'a', context: { cluster: 'a' } }],
    'current-context': 'a',
  });
  const access = ['--kubeconfig', join(t.testdir({ config }), 'config')];
  const { code, stderr } = await kuorum(['logs', 'web', ...access]);
  t.match(stderr, /kuorum: web app: forbidden/);
  t.equal(code, 1);

  const following = startKuorum(['logs', '-f', 'wbe', ...access]);
  t.teardown(() => following.kill());
  let notes = '';
  following.stderr?.on('data', (data) => (notes += String(data)));
  await eventually('the note', () => notes.includes('waiting for a matching container in namespace default'));
});
