import t from 'tap';
import { cpuMs } from '../../../base/testing/effort.ts';
import { startFailed } from '../containers/start-failure.ts';
import { newRecord } from '../plan/pod-record.ts';
import { StartError, ensureImage, referencePattern } from './image-puller.ts';

void t.test('referencePattern accepts valid image names, and rejects invalid ones quickly', (t) => {
  const digest = `sha256:${'0'.repeat(64)}`;
  const sound = [
    'nginx',
    'nginx:1.27',
    'a/b/c',
    '[fd00::1]:5000/a:v1',
    'localhost:5000/a_b/c-d.e:v1',
    `ghcr.io/x/y:1@${digest}`,
    `x@${digest}`,
  ];
  for (const image of sound) t.ok(referencePattern.test(image), image);
  for (const image of ['Nginx', 'a//b', 'a/', '/a', 'a:', 'a b', 'a@sha256:0', '-a', 'x/-a']) {
    t.notOk(referencePattern.test(image), image);
  }
  const ms = cpuMs(() => t.notOk(referencePattern.test(`ghcr.io/${'paymentbackend'.repeat(1000)}Server`)));
  t.ok(ms < 1000, 'a long name with an invalid character near its end is rejected quickly');
  t.end();
});

void t.test('if a pull secret cannot be read, the pull continues without it', async (t) => {
  const events: string[] = [];
  await ensureImage({
    cri: { call: async () => ({}) },
    pod: { spec: { imagePullSecrets: [{ name: 's' }] } },
    container: { image: 'app' },
    sources: { secret: () => Promise.reject(new Error('the API server is down')) },
    nowMs: () => 0,
    event: (_type: string, reason: string) => events.push(reason),
  } as never);
  t.strictSame(events, ['Pulling', 'FailedToRetrieveImagePullSecret', 'Pulled']);
});

void t.test('a name that the runtime refuses becomes the reason why the container waits', async (t) => {
  const cri = { call: () => Promise.reject(new Error('invalid reference format')) };
  await t.rejects(ensureImage({ cri, container: { image: 'my..app:1' } } as never), {
    reason: 'ImageInspectError',
    message: 'Failed to inspect image "my..app:1": invalid reference format',
  });
});

void t.test('an image that is unusable without a pull gets an event with its own reason', async (t) => {
  const wanted = {
    InvalidImageName: 'InspectFailed',
    ImageInspectError: 'InspectFailed',
    ErrImageNeverPull: 'ErrImageNeverPull',
  };
  for (const [reason, eventReason] of Object.entries(wanted)) {
    const events: string[] = [];
    const event = (...parts: string[]) => void events.push(parts.join(' '));
    startFailed(newRecord('u'), { name: 'c' }, new StartError(reason, 'why'), event, 0);
    t.strictSame(events, [`Warning ${eventReason} why`, `Warning Failed Error: ${reason}`]);
  }
});

void t.test('only a Secret whose type is that of a pull secret provides credentials', async (t) => {
  const users: unknown[] = [];
  const call = async (method: string, { auth }: { auth?: { username: string } }) => {
    if (method === 'PullImage') users.push(auth?.username);
    return {};
  };
  const data = { '.dockerconfigjson': btoa('{"auths":{"a.test":{"username":"me"}}}') };
  for (const type of ['kubernetes.io/dockerconfigjson', 'Opaque']) {
    await ensureImage({
      cri: { call },
      pod: { spec: { imagePullSecrets: [{ name: 's' }] } },
      container: { image: 'a.test/app' },
      sources: { secret: async () => ({ type, data }) },
      nowMs: () => 0,
      event: () => {},
    } as never);
  }
  t.strictSame(users, ['me', undefined]);
});

void t.test('a failed pull for an image volume names that image, not the container’s', async (t) => {
  const events: string[] = [];
  const event = (_type: string, _reason: string, message: string) => void events.push(message);
  const call = async (method: string) => (method === 'PullImage' ? Promise.reject(new Error('not found')) : {});
  const context = { cri: { call }, pod: {}, container: { image: 'data' }, nowMs: () => 0, event: () => {} };
  await ensureImage(context as never).catch((error: StartError) =>
    startFailed(newRecord('u'), { name: 'c', image: 'app' }, error, event, 0),
  );
  t.strictSame(events, [
    'Failed to pull image "data": not found',
    'Error: ErrImagePull',
    'Back-off pulling image "data"',
  ]);
});
