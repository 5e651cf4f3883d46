import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { sleep } from '../../base/clock.ts';
import { collectGarbage } from '../../base/system/release-memory.ts';
import type { HealthCheck } from './health-check.ts';
import type { NonResourceRoute } from '../request/non-resource-route.ts';
import { fakeContext, type FakeReply } from '../testing/fake-context.ts';
import { healthRoutes } from './health-routes.ts';
import { ApiServerMetrics } from './metrics.ts';
import { versionRoutes } from '../discovery/version.ts';

async function ask(routes: readonly NonResourceRoute[], path: string): Promise<FakeReply> {
  const ctx = fakeContext({ path });
  const route = routes.find(({ path: at, match }) =>
    match === 'exact' ? ctx.info.path === at : ctx.info.path.startsWith(at),
  );
  if (route === undefined) throw new Error(`no route for ${path}`);
  await route.handle(ctx);
  return ctx.reply;
}

const good: HealthCheck = { name: 'etcd', paths: ['/livez', '/readyz'], check: () => {} };
const bad: HealthCheck = {
  name: 'poststarthook/rbac/bootstrap-roles',
  paths: ['/readyz'],
  check: () => Promise.reject(new Error('not finished')),
};

const routesOf = (...checks: HealthCheck[]): NonResourceRoute[] =>
  healthRoutes({ checks: () => checks, log: silentLog, sleep: (ms, signal) => sleep(ms, undefined, signal) });

const cases: { name: string; path: string; code: number; body: string }[] = [
  { name: 'alive', path: '/livez', code: 200, body: 'ok' },
  { name: 'livez, verbose', path: '/livez?verbose', code: 200, body: '[+]ping ok\n[+]etcd ok\nlivez check passed\n' },
  {
    name: 'not ready',
    path: '/readyz',
    code: 500,
    body: '[+]ping ok\n[+]etcd ok\n[-]poststarthook/rbac/bootstrap-roles failed: reason withheld\nreadyz check failed\n',
  },
  {
    name: 'ready when the failing check is excluded',
    path: '/readyz?exclude=poststarthook/rbac/bootstrap-roles',
    code: 200,
    body: 'ok',
  },
  {
    name: 'excluding an unknown check',
    path: '/livez?verbose&exclude=no',
    code: 200,
    body: '[+]ping ok\n[+]etcd ok\nwarn: some health checks cannot be excluded: no matches for "no"\nlivez check passed\n',
  },
  { name: 'one check', path: '/readyz/etcd', code: 200, body: 'ok' },
  {
    name: 'the path of a single failing check',
    path: '/readyz/poststarthook/rbac/bootstrap-roles',
    code: 500,
    body: 'internal server error: not finished\n',
  },
  {
    name: 'a readyz check is not found under /livez',
    path: '/livez/poststarthook/rbac/bootstrap-roles',
    code: 404,
    body: '404 page not found\n',
  },
  {
    name: 'a readyz check is also served under /healthz',
    path: '/healthz/poststarthook/rbac/bootstrap-roles',
    code: 500,
    body: 'internal server error: not finished\n',
  },
];

void t.test('the health endpoints respond like those of kube-apiserver', async (t) => {
  const routes = routesOf(good, bad);
  for (const { name, path, code, body } of cases) {
    const reply = await ask(routes, path);
    t.equal(reply.code, code, name);
    t.equal(reply.body, body, name);
  }
});

void t.test('/metrics/slis has the last result of each check, and counts all results', async (t) => {
  const routes = routesOf(bad);
  for (const path of ['/readyz', '/readyz', '/livez']) await ask(routes, path);
  const lines = (await ask(routes, '/metrics/slis')).body.split('\n').filter((line) => line.startsWith('kubernetes_'));
  t.strictSame(lines, [
    'kubernetes_healthcheck{name="ping",type="readyz"} 1',
    `kubernetes_healthcheck{name="${bad.name}",type="readyz"} 0`,
    'kubernetes_healthcheck{name="ping",type="livez"} 1',
    'kubernetes_healthchecks_total{name="ping",status="success",type="readyz"} 2',
    `kubernetes_healthchecks_total{name="${bad.name}",status="error",type="readyz"} 2`,
    'kubernetes_healthchecks_total{name="ping",status="success",type="livez"} 1',
  ]);
});

void t.test('a check that hangs fails', async (t) => {
  const hanging: HealthCheck = { name: 'etcd', paths: ['/livez'], check: () => new Promise(() => {}) };
  const routes = healthRoutes({ checks: () => [hanging], log: silentLog, sleep: () => Promise.resolve() });
  t.equal((await ask(routes, '/livez')).code, 500);
});

void t.test('a reason is logged once, however many checks and probes fail for it', async (t) => {
  const logged: object[] = [];
  const log = { ...silentLog, warn: (line: object) => void logged.push(line) };
  const down: HealthCheck = { ...good, check: () => Promise.reject(new Error('no leader')) };
  const routes = healthRoutes({
    checks: () => [bad, { ...bad, name: 'other' }, down],
    log,
    sleep: () => new Promise(() => {}),
  });
  for (const path of ['/readyz', '/readyz']) await ask(routes, path);
  t.strictSame(logged, [
    { check: bad.name, error: 'not finished' },
    { check: 'etcd', error: 'no leader' },
  ]);
});

void t.test('/version returns the version of the API', async (t) => {
  t.match(JSON.parse((await ask(versionRoutes(), '/version')).body), {
    major: '1',
    minor: '37',
    gitVersion: /^v1\.37\.\d+\+kuorum$/,
  });
});

void t.test('metrics count requests by resource, and omit the names of unknown resources', async (t) => {
  const metrics = new ApiServerMetrics({
    serves: ({ group, resource }) => group === '' && resource === 'pods',
    objectCounts: () => [['pods', 3]],
  });
  const list = fakeContext({ path: '/api/v1/pods', info: { resource: 'pods', verb: 'list' } });
  const watch = fakeContext({ path: '/api/v1/pods', info: { resource: 'pods', verb: 'watch' } });
  const junk = fakeContext({ path: '/api/v1/x1', info: { resource: 'x1', verb: 'list' } });
  metrics.began(watch);
  metrics.ended(metrics.began(list), list, 200, 30, 500);
  metrics.ended(metrics.began(junk), junk, 404, 1, 20);
  const { body, code } = await ask(metrics.routes(), '/metrics');
  t.equal(code, 200);
  t.match(
    body,
    'apiserver_request_total{verb="LIST",group="",version="v1",resource="pods",subresource="",scope="cluster",dry_run="",code="200",component="apiserver"} 1',
  );
  t.match(
    body,
    'apiserver_longrunning_requests{verb="WATCH",group="",version="v1",resource="pods",subresource="",scope="cluster"} 1',
  );
  t.match(body, 'apiserver_current_inflight_requests{request_kind="readOnly"} 0');
  t.match(body, /apiserver_request_duration_seconds_bucket\{verb="LIST".*,le="0\.05"\} 1/);
  t.match(body, 'apiserver_storage_objects{resource="pods"} 3');
  t.match(body, 'process_resident_memory_bytes');
  t.notMatch(body, 'x1');
});

void t.test(
  'deleting a CRD removes the metric series of its resource, even if a watch ends after the deletion',
  async (t) => {
    const served = new Set(['pods', 'books']);
    const metrics = new ApiServerMetrics({ serves: ({ resource }) => served.has(resource) });
    const watchOf = (resource: string) =>
      fakeContext({ path: `/api/v1/${resource}`, info: { resource, verb: 'watch' } });
    metrics.began(watchOf('pods'));
    const series = metrics.began(watchOf('books'));
    served.delete('books');
    metrics.ended(series, watchOf('books'), 200, 1, 0);
    const { body } = await ask(metrics.routes(), '/metrics');
    t.strictSame(body.match(/(?<=^apiserver_.*,resource=")\w*/gm), ['pods']);
  },
);

void t.test('the metrics of a stopped server can be garbage-collected while the process runs on', async (t) => {
  const metrics = ((): WeakRef<object> => new WeakRef(new ApiServerMetrics({ serves: () => true })))();
  for (let i = 0; i < 50 && metrics.deref() !== undefined; i++) {
    await sleep(10);
    collectGarbage();
  }
  t.equal(metrics.deref(), undefined);
});
