import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import { ApiError, type KubeClient, type Informer } from '../../../client/types.ts';
import { rfc3339, systemClock } from '../../../base/clock.ts';
import type { Service } from '../../../api/types/core-v1.ts';
import { apiPodSources } from './pod-sources.ts';
import { TokenCache } from './token-cache.ts';

const hourMs = 3_600_000;

void t.test('TokenCache renews a token after 80% of its lifetime', async (t) => {
  let nowMs = 0;
  let setByMs = 0;
  let asked = 0;
  let isDown = false;
  const cache = new TokenCache(
    (_namespace, _account, { expirationSeconds = 0 }) =>
      isDown
        ? Promise.reject(new Error('down'))
        : Promise.resolve({ token: `token ${++asked}`, lifeMs: expirationSeconds * 1000 }),
    { ...systemClock, machineMs: () => nowMs + setByMs, monotonicMs: () => nowMs },
  );
  const get = (uid = 'u', expirationSeconds = 3600): Promise<string | undefined> =>
    cache.get('default', 'a', { expirationSeconds, pod: { name: 'p', uid } });
  t.equal(await get(), 'token 1');
  nowMs = 0.7 * hourMs;
  t.equal(await get(), 'token 1');
  t.equal(await get('other'), 'token 2', 'every pod has its own token');
  isDown = true;
  nowMs = 0.9 * hourMs;
  t.equal(await get(), 'token 1', 'the old token is used if the renewal fails');
  nowMs = 1.1 * hourMs;
  await t.rejects(get(), { message: 'down' }, 'an expired token is not returned');
  isDown = false;
  t.equal(await get(), 'token 3');
  t.equal(await get('u', 1_000_000), 'token 4');
  nowMs += 25 * hourMs;
  t.equal(await get('u', 1_000_000), 'token 5', 'a token is renewed after a day at the latest');
  setByMs = -3 * hourMs;
  t.equal(await get('u', 1_000_000), 'token 6', 'a token is renewed if the clock goes back past its issue time');
  nowMs += 25 * hourMs;
  setByMs -= 20 * hourMs;
  t.equal(await get('u', 1_000_000), 'token 7', 'setting the clock back does not delay the renewal');
});

void t.test('token renewal follows the lifetime that the server granted, not the requested one', async (t) => {
  const cases: [name: string, answer: (nowMs: number) => object, lifeHours: number][] = [
    ['shorter', (nowMs) => ({ status: { expirationTimestamp: rfc3339(nowMs + hourMs / 2) } }), 0.5],
    ['longer', (nowMs) => ({ status: { expirationTimestamp: rfc3339(nowMs + 4 * hourMs) } }), 4],
    ['only expirationSeconds in the response', () => ({ spec: { expirationSeconds: 7200 } }), 2],
    ['no lifetime in the response', () => ({}), 1],
  ];
  for (const [name, answerAt, lifeHours] of cases) {
    const beginsMs = Date.UTC(2026, 0, 1);
    let nowMs = beginsMs;
    let asked = 0;
    const request = (): Promise<object> => {
      const answer = answerAt(nowMs) as { status?: object };
      return Promise.resolve({ ...answer, status: { ...answer.status, token: `token ${++asked}` } });
    };
    const client = { request } as unknown as KubeClient;
    const sources = apiPodSources(client, {} as Informer<Service>, { ...systemClock, machineMs: () => nowMs });
    const get = () => sources.token('ns', 'a', { expirationSeconds: 3600, pod: { name: 'p', uid: 'u' } });
    await get();
    nowMs = beginsMs + 0.79 * lifeHours * hourMs;
    t.equal(await get(), 'token 1', name);
    nowMs = beginsMs + 0.81 * lifeHours * hourMs;
    t.equal(await get(), 'token 2', name);
  }
});

void t.test('while the API is down, reads return the cached object for as long as a pod uses it', async (t) => {
  const random = seededRandom(1);
  const envFrom = [{ secretRef: { name: 'a' } }, { configMapRef: { name: 'a' } }];
  const pod = { metadata: { namespace: 'ns' }, spec: { runtimeClassName: 'a', containers: [{ name: 'c', envFrom }] } };
  const down = () => Promise.reject(new Error('down'));
  let get: () => Promise<unknown> = down;
  const clock = { ...systemClock, after: (_: number, action: () => void) => systemClock.after(1, action) };
  const sources = apiPodSources({ resource: () => ({ get }) } as never, {} as never, clock);
  const reads = [
    () => sources.secret('ns', 'a'),
    () => sources.configMap('ns', 'a'),
    () => sources.runtimeHandler(pod),
  ];
  for (let i = 0; i < 30; i++) {
    const read = reads[i % reads.length]!;
    const outcome = () => read().catch(String);
    get = random.below(3) ? async () => ({ handler: `h${i}` }) : () => Promise.reject(new ApiError(404, '', 'gone'));
    const last = await outcome();
    get = down;
    t.equal(await outcome(), last);
    sources.retain([pod]);
    get = () => new Promise(() => {});
    t.equal(await outcome(), last, 'the cached result is also returned if the API hangs');
    if (random.below(2)) continue;
    sources.retain([]);
    get = down;
    t.equal(await outcome(), 'Error: down');
  }
});
