import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import v8 from 'node:v8';
import t from 'tap';
import type { Test } from 'tap';
import { systemClock } from '../../base/clock.ts';
import { TestCluster } from '../../store/etcd/testing/test-cluster.ts';
import { eventually } from '../../testing/eventually.ts';
import { ApiCaller } from '../targets/api-target.ts';
import { StoreClient } from '../targets/store-client.ts';
import type { StoreTarget } from '../targets/store-target.ts';
import { apiWorkloads } from '../workloads/api-workloads.ts';
import { BenchRun } from './bench-run.ts';
import { prepareForeignCluster } from './foreign-cluster.ts';
import { prepareForeignStore, writesPerPhase } from './foreign-store.ts';
import { runBench } from './run-bench.ts';

type Answer = readonly [code: number, body?: object, headers?: Record<string, string>];

/**
 * Starts an API server that allows everything, unless `answer` says otherwise.
 * Requests are recorded as strings such as `POST configmaps`.
 */
async function startApi(t: Test, answer: (request: string, body: string) => Answer | 'never' | undefined) {
  const requests: string[] = [];
  const respond = async (incoming: IncomingMessage, response: ServerResponse): Promise<void> => {
    const body = await text(incoming);
    const path = (incoming.url ?? '').replace(/\/kuorum-bench-\w+/, '');
    const request = `${incoming.method} ${path.split('/').at(-1)}`;
    requests.push(request);
    const usual: Answer =
      request === 'GET namespaces' ? [404] : [200, { items: [], metadata: {}, status: { allowed: true } }];
    const chosen = answer(request, body) ?? usual;
    if (chosen === 'never') return;
    const [code, object = {}, headers] = chosen;
    response.writeHead(code, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(object));
  };
  const server = createServer((incoming, response) => void respond(incoming, response).catch(() => response.destroy()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close().closeAllConnections());
  const config = { servers: [`http://127.0.0.1:${(server.address() as AddressInfo).port}`] };
  const run = new BenchRun({ durationMs: 100, rounds: 3, signal: new AbortController().signal, progress() {} }, 4);
  const measure = async (): Promise<void> =>
    (await prepareForeignCluster(run, config, 'pause', apiWorkloads.slice(1)))();
  return { config, requests, run, measure };
}

const refusal: Answer = [403, { kind: 'Status', message: 'no' }];

void t.test('the benchmark writes nothing if its user may not delete namespaces', async (t) => {
  const api = await startApi(t, (_, body) =>
    body.includes('"delete"') ? [201, { status: { allowed: false } }] : undefined,
  );
  await t.rejects(api.measure(), { message: /you may not delete namespaces$/ });
  t.strictSame([...new Set(api.requests)], ['POST selfsubjectaccessreviews']);
});

void t.test('no load is sent if the quota is too small or the namespace cannot be deleted', async (t) => {
  const quota: Answer = [
    200,
    { metadata: {}, items: [{ metadata: { name: 'q' }, spec: { hard: { 'count/configmaps': '1k' } } }] },
  ];
  const small = await startApi(t, (request) => (request.startsWith('GET resourcequotas') ? quota : undefined));
  const kept = await startApi(t, (request) => (request.startsWith('DELETE namespaces') ? refusal : undefined));
  for (const { measure, requests } of [small, kept]) {
    await measure();
    t.equal(requests.includes('POST configmaps'), false);
  }
  t.match(small.run.measurements[0]?.error, /ResourceQuota q allows 1k configmaps/);
  t.strictSame([small.run.leftovers.length, kept.run.leftovers.length], [0, 1]);
});

void t.test('the first refusal ends the load, and the namespace is deleted', async (t) => {
  const { measure, requests, run } = await startApi(t, (request) =>
    request === 'POST configmaps' ? refusal : undefined,
  );
  await measure();
  t.strictSame(
    run.measurements.map(({ error }) => error),
    ['403 no'],
  );
  t.equal(requests.filter((request) => request === 'POST configmaps').length, 64, 'no call starts after the refusal');
  t.equal(requests.includes('DELETE namespaces'), true);
});

void t.test('Ctrl-C shortens the wait for a deletion that is already running', async (t) => {
  const interrupt = new AbortController();
  const { config } = await startApi(t, (request) => {
    if (request !== 'DELETE configmaps') return undefined;
    interrupt.abort();
    return 'never';
  });
  const after = systemClock.after.bind(systemClock);
  t.capture(systemClock, 'after', (ms: number, action: () => void) => after(ms === 10_000 ? 0 : ms, action));
  const run = new BenchRun({ durationMs: 100, rounds: 1, signal: interrupt.signal, progress() {} }, 0);
  await (
    await prepareForeignCluster(run, config, 'pause', [])
  )();
  t.match(run.warnings.join(), /^Not removed: the namespace .* within 10 s$/);
});

void t.test('after a 429 all connections wait for Retry-After, but a very long delay fails the call', async (t) => {
  const times: number[] = [];
  const { config } = await startApi(t, (request) => {
    if (request === 'GET closed') return [429, { message: 'later' }, { 'retry-after': '600' }];
    return times.push(systemClock.monotonicMs()) === 1 ? [429, {}, { 'retry-after': '1' }] : undefined;
  });
  const throttle = { untilMs: 0, count: 0 };
  const first = new ApiCaller({ config, throttle });
  const second = new ApiCaller({ config, throttle });
  t.teardown(() => Promise.all([first.close(), second.close()]));
  const repeated = first.send('/a');
  await eventually('the 429 arrives', () => throttle.count === 1);
  await Promise.all([repeated, second.send('/b')]);
  t.strictSame(
    times.map((ms) => ms - times[0]! >= 1000),
    [false, true, true],
  );
  await t.rejects(first.send('/closed'), { message: '429 later' });
});

void t.test('the benchmark uses at most half of a store’s free space, and refuses a nearly full store', (t) => {
  const mib = 2 ** 20;
  for (const quota of [12, 64, 2048, Infinity]) {
    const writes = writesPerPhase({ usedBytes: mib, quotaBytes: quota * mib }, 28);
    t.ok(writes >= 200 && writes * 28 * 512 <= Math.min(512, (quota - 1) / 2) * mib, `${quota} MiB`);
  }
  for (const used of [2040, 2048, 3000])
    t.throws(() => writesPerPhase({ usedBytes: used * mib, quotaBytes: 2048 * mib }, 28), {
      message: /needs 10\.4 MiB free/,
    });
  t.end();
});

void t.test('endpoints of two stores are refused, and the CPU time of a member counts once', async (t) => {
  const stores = await Promise.all([TestCluster.start(1), TestCluster.start(1)]);
  t.teardown(() => Promise.all(stores.map((store) => store.stop())));
  const urls = stores.map((store) => store.clientUrl(0));
  const run = new BenchRun({ durationMs: 100, rounds: 1, signal: new AbortController().signal, progress() {} }, 1);
  await t.rejects(prepareForeignStore(run, { urls, access: {} }, []), { message: /belong to different stores/ });

  const cpuSeconds: number[] = [];
  t.capture(run, 'measureForeign', async (_: unknown, target: StoreTarget) => {
    cpuSeconds.push((await target.usage()).all!);
  });
  for (const copies of [1, 8]) {
    const named = Array.from({ length: copies }, (_, i) => `${urls[0]}${'/'.repeat(i)}`);
    await (
      await prepareForeignStore(run, { urls: named, access: {} }, [])
    )();
  }
  t.ok(cpuSeconds[1]! < 4 * cpuSeconds[0]!, cpuSeconds.join());
});

void t.test('a store whose quota is turned off with a negative size is accepted', async (t) => {
  t.capture(StoreClient.prototype, 'call', async () => ({ deleted: 0, errors: [], dbSize: 1, dbSizeQuota: -1 }));
  const { run, config } = await startApi(t, () => undefined);
  await t.resolves(prepareForeignStore(run, { urls: config.servers, access: {} }, []));
});

void t.test('the keys are deleted through another endpoint if the first has failed', async (t) => {
  const urls = ['http://127.0.0.1:1', 'http://127.0.0.1:2'];
  for (const [down, leftovers] of [
    [urls.slice(0, 1), 0],
    [urls, 1],
  ] as const) {
    let failed: readonly string[] = [];
    const restore = t.capture(StoreClient.prototype, 'call', async function (this: StoreClient) {
      if (failed.includes(this.url)) throw new Error('connection refused');
      return { deleted: 0, errors: [], dbSize: 1, dbSizeQuota: -1 };
    }).restore;
    const run = new BenchRun({ durationMs: 100, rounds: 1, signal: new AbortController().signal, progress() {} }, 1);
    const measure = await prepareForeignStore(run, { urls, access: {} }, []);
    failed = down;
    await measure();
    restore();
    t.equal(run.leftovers.length, leftovers);
  }
});

void t.test('a phase of pod starts has only full waves', (t) => {
  const { callsMax, inFlight } = apiWorkloads.find(({ name }) => name === 'pod starts')!;
  t.equal(callsMax! % inFlight, 0);
  t.end();
});

void t.test(
  'a client connects if Status needs root or authentication is off, but not with a wrong password',
  async (t) => {
    const user = { name: 'ann', password: 'secret' };
    let message = '';
    t.capture(StoreClient.prototype, 'call', () => Promise.reject(new Error(message)));
    message = 'etcdserver: permission denied';
    await t.resolves(new StoreClient('').connect());
    message = 'etcdserver: authentication is not enabled';
    await t.resolves(new StoreClient('', { user }).connect());
    message = 'etcdserver: authentication failed, invalid user ID or password';
    await t.rejects(new StoreClient('', { user }).connect(), { message });
  },
);

void t.test('the load generator lets its heap grow fast for an existing store too', async (t) => {
  t.capture(StoreClient.prototype, 'call', () => Promise.reject(new Error('connection refused')));
  const setFlags = t.capture(v8, 'setFlagsFromString');
  syncBuiltinESMExports();
  t.teardown(() => {
    setFlags.restore();
    syncBuiltinESMExports();
  });
  const settings = { command: '', image: '', durationMs: 100, rounds: 1, signal: AbortSignal.abort(), progress() {} };
  await runBench({
    ...settings,
    storeSizes: [],
    clusterSizes: [],
    killsLeader: false,
    store: { urls: [''], access: {} },
  });
  t.strictSame(setFlags()[0]?.args, ['--heap-growing-percent=300']);
});
