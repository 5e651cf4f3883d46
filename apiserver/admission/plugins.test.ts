import t from 'tap';
import { startTestServer } from '../../testing/api-server.ts';
import { alwaysPullImages } from './plugins/always-pull-images.ts';
import { chosenPlugins, pluginEntries } from './plugins.ts';
import { taintNodesByCondition } from './plugins/taint-nodes-by-condition.ts';
import { admissionRequest, admit } from './testing/admission-request.ts';

const names = (...choice: Parameters<typeof chosenPlugins>): string[] =>
  chosenPlugins(...choice).map(({ name }) => name);

void t.test('chosenPlugins adds enabled plugins and removes disabled ones', (t) => {
  t.notOk(names().includes('AlwaysPullImages'));
  const chosen = names({ enable: ['AlwaysPullImages'], disable: ['Priority'] });
  t.ok(chosen.includes('AlwaysPullImages'));
  t.notOk(chosen.includes('Priority'));
  const order = pluginEntries.map(({ name }) => name);
  t.strictSame(
    chosen,
    [...chosen].sort((a, b) => order.indexOf(a) - order.indexOf(b)),
    'plugins run in the built-in order',
  );
  t.end();
});

void t.test('chosenPlugins rejects unknown plugin names', (t) => {
  t.throws(() => names({ enable: ['Nonsense'] }), { message: 'enable-admission-plugins plugin "Nonsense" is unknown' });
  t.throws(() => names({ disable: ['Nonsense'] }), {
    message: 'disable-admission-plugins plugin "Nonsense" is unknown',
  });
  t.throws(() => names({ enable: ['Priority'], disable: ['Priority'] }), {
    message: '[Priority] in enable-admission-plugins and disable-admission-plugins overlapped',
  });
  t.end();
});

void t.test('AlwaysPullImages sets the pull policy of every container and image volume', async (t) => {
  const spec = {
    initContainers: [{ name: 'i', image: 'a' }],
    containers: [{ name: 'c', image: 'b', imagePullPolicy: 'IfNotPresent' }],
    volumes: [{ name: 'v', image: { reference: 'c' } }],
  };
  const request = admissionRequest('pods', { metadata: { name: 'p' }, spec });
  await admit(alwaysPullImages, request);
  t.hasStrict(request.object['spec'], {
    initContainers: [{ imagePullPolicy: 'Always' }],
    containers: [{ imagePullPolicy: 'Always' }],
    volumes: [{ image: { pullPolicy: 'Always' } }],
  });
  await t.rejects(
    async () =>
      alwaysPullImages.validate?.(
        admissionRequest('pods', { metadata: { name: 'p' }, spec: { containers: spec.containers } }),
      ),
    {
      message:
        'pods "p" is forbidden: spec.containers[0].imagePullPolicy: Unsupported value: "IfNotPresent": supported values: "Always"',
    },
  );
});

void t.test('TaintNodesByCondition marks a new node as not ready', async (t) => {
  const request = admissionRequest('nodes', {
    metadata: { name: 'n' },
    spec: { taints: [{ key: 'a', effect: 'NoExecute' }] },
  });
  await admit(taintNodesByCondition, request);
  await admit(taintNodesByCondition, request);
  t.strictSame(request.object['spec'], {
    taints: [
      { key: 'a', effect: 'NoExecute' },
      { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' },
    ],
  });
});

void t.test('a new node has no taint if TaintNodesByCondition is disabled', async (t) => {
  const server = await startTestServer({ admission: { disable: ['TaintNodesByCondition'] } });
  t.teardown(() => server.stop());
  const { json } = await server.admin.request('POST', '/api/v1/nodes', { body: { metadata: { name: 'n' } } });
  t.strictSame(json['spec'], {});
});
