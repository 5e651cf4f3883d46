import t from 'tap';
import type { Service } from '../../../api/types/core-v1.ts';
import type { HTTPIngressPath, Ingress } from '../../../api/types/networking-v1.ts';
import { shuffled } from '../../../base/testing/shuffled.ts';
import { isLocalOrigin, localName, nameRoute } from './name-route.ts';

const service = (name: string, ports: [number, string?][], more: Partial<Service['status']> = {}): Service => ({
  metadata: { name, namespace: 'shop' },
  spec: { type: 'ClusterIP', ports: ports.map(([port, id]) => ({ port, ...(id && { name: id }) })) },
  status: more,
});
const path = (text: string, pathType: 'Exact' | 'Prefix', name: string, port = 80): HTTPIngressPath => ({
  path: text,
  pathType,
  backend: { service: { name, port: { number: port } } },
});
const ingress = (name: string, hosts: Record<string, HTTPIngressPath[]>, ip?: string): Ingress => ({
  metadata: { name, namespace: 'shop' },
  spec: { rules: Object.entries(hosts).map(([host, paths]) => ({ ...(host && { host }), http: { paths } })) },
  ...(ip && { status: { loadBalancer: { ingress: [{ ip }] } } }),
});

const controller = service(
  'nginx',
  [
    [443, 'https'],
    [80, 'http'],
  ],
  { loadBalancer: { ingress: [{ ip: '127.9.9.9' }] } },
);
const served = ingress('served', { 'served.localhost': [path('/', 'Prefix', 'web')] }, '127.9.9.9');
const withRules = (host: string, spec: Ingress['spec']): Ingress => ({
  ...served,
  spec: { ...spec, rules: [{ host, http: { paths: [path('/', 'Prefix', 'web')] } }] },
});
const alias: Service = {
  metadata: { name: 'alias', namespace: 'shop' },
  spec: { type: 'ExternalName', externalName: 'web.shop.svc.cluster.local', ports: [{ port: 80 }] },
};
const ofAlias = 'Service shop/alias is an alias for web.shop.svc.cluster.local, and only pods can follow aliases';
const objects = {
  services: [service('web', [[9090, 'metrics'], [80]]), service('api', [[80]]), controller, alias],
  ingresses: [
    ingress('front', {
      'front.localhost': [path('/', 'Prefix', 'web'), path('/api', 'Prefix', 'api'), path('/api/x', 'Exact', 'web')],
      '*.any.localhost': [path('/', 'Prefix', 'api')],
      'front.example.com': [path('/', 'Prefix', 'api')],
    }),
    ingress('broken', { 'broken.localhost': [path('/a', 'Prefix', 'gone'), path('/b', 'Prefix', 'web', 81)] }),
    ingress('aliased', { 'aliased.localhost': [path('/', 'Prefix', 'alias')] }),
    ingress('everyone', { '': [path('/foo', 'Prefix', 'api')] }),
    ingress('web', { 'web.example.com': [path('/', 'Prefix', 'api')] }),
    ingress('v2.web', { 'v2.example.com': [path('/', 'Prefix', 'api')] }),
    ingress('eu.v2.web', { 'eu.example.com': [path('/', 'Prefix', 'api')] }),
    ingress('metrics.web', { 'metrics.example.com': [path('/', 'Prefix', 'api')] }),
    served,
    withRules('*.secret.example', { ingressClassName: 'nginx', tls: [{ hosts: ['*.secret.example'] }] }),
    withRules('half.example', { tls: [{ hosts: ['secret.example'] }] }),
    withRules('all.example', { tls: [{ secretName: 'all' }] }),
    { ...withRules('new.example', { ingressClassName: 'nginx' }), status: {} },
    { ...withRules('other.example', { ingressClassName: 'other' }), status: {} },
  ],
};

const cases: readonly (readonly [host: string, path: string, expectedTarget: string])[] = [
  ['web.shop.localhost:6444', '/', 'web:80'],
  ['WEB.Shop.localhost.', '/', 'web:80'],
  ['9090.web.shop.localhost', '/', 'web:9090'],
  ['metrics.web.shop.localhost', '/', 'web:9090'],
  ['1.web.shop.localhost', '/', 'Service shop/web has no TCP port 1'],
  ['web.other.localhost', '/', 'unknown'],
  ['localhost:6444', '/', 'unknown'],
  ['front.localhost', '/', 'web:80'],
  ['front.localhost', '/api', 'api:80'],
  ['front.localhost', '/api/', 'api:80'],
  ['front.localhost', '/api/x', 'web:80'],
  ['front.localhost', '/apix', 'web:80'],
  ['one.any.localhost', '/', 'api:80'],
  ['one.more.any.localhost', '/', 'unknown'],
  ['front.example.com.localhost', '/', 'api:80 as front.example.com'],
  ['front.shop.localhost', '/api', 'api:80 as front.localhost'],
  ['everyone.shop.localhost', '/foo', 'api:80'],
  ['localhost:6444', '/foo/bar', 'api:80'],
  ['127.0.0.1:6444', '/foo', 'api:80'],
  ['[::1]:6444', '/foo', 'api:80'],
  ['example.com', '/foo', 'refused'],
  ['ingress.web.shop.localhost', '/', 'api:80 as web.example.com'],
  ['v2.web.shop.localhost', '/', 'api:80 as v2.example.com'],
  ['eu.v2.web.shop.localhost', '/', 'api:80 as eu.example.com'],
  ['ingress.metrics.web.shop.localhost', '/', 'api:80 as metrics.example.com'],
  ['Front.example.com:6444', '/', 'api:80'],
  ['a.secret.example', '/', 'nginx:443'],
  ['broken.localhost', '/a', 'Ingress shop/broken routes to Service shop/gone, which does not exist'],
  ['broken.localhost', '/b', 'Ingress shop/broken routes to port 81 of Service shop/web, which has no such port'],
  ['broken.localhost', '/c', 'no rule of Ingress shop/broken matches the path /c'],
  ['alias.shop.localhost', '/', ofAlias],
  ['80.alias.shop.localhost', '/', ofAlias],
  ['aliased.localhost', '/', ofAlias],
  ['served.localhost', '/', 'nginx:80'],
  ['a.secret.example.localhost', '/', 'nginx:443 as a.secret.example'],
  ['half.example.localhost', '/', 'nginx:80 as half.example'],
  ['all.example.localhost', '/', 'nginx:443 as all.example'],
  ['new.example.localhost', '/', 'nginx:80 as new.example'],
  ['other.example.localhost', '/', 'web:80 as other.example'],
  ['example.com', '/', 'refused'],
  ['localhost.example.com', '/', 'refused'],
  ['a@b.localhost', '/', 'refused'],
  ['', '/', 'refused'],
];
for (const [host, urlPath, expectedTarget] of cases) {
  void t.test(`nameRoute: http://${host}${urlPath} → ${expectedTarget}`, (t) => {
    const route = nameRoute(host, urlPath, objects);
    const text =
      route.kind === 'service'
        ? `${route.service.metadata?.name}:${route.port.port}${route.host === undefined ? '' : ` as ${route.host}`}`
        : route.kind === 'nowhere'
          ? route.why
          : route.kind;
    t.equal(text, expectedTarget);
    t.end();
  });
}

void t.test('localName refuses host names that could belong to another website', (t) => {
  t.equal(localName('a.b.localhost:1'), 'a.b.localhost');
  for (const host of [
    undefined,
    '',
    'notlocalhost',
    'localhost.evil.com',
    'a.localhost:x',
    'a.localhost/b',
    'a b.localhost',
  ])
    t.equal(localName(host), undefined, String(host));
  t.end();
});

void t.test('isLocalOrigin accepts only web pages that this machine serves', (t) => {
  const isAllowed = (origin: string | undefined): boolean => isLocalOrigin(origin, objects.ingresses, 6444);
  for (const origin of [
    undefined,
    'http://front.example.com:6444',
    'http://web.shop.localhost:6444',
    'http://localhost:3000',
    'http://127.0.0.1:3000',
  ])
    t.ok(isAllowed(origin), String(origin));
  for (const origin of [
    'null',
    '',
    'https://evil.example',
    'http://evil.example:6444',
    'https://front.example.com',
    'http://127.0.0.1.evil.example',
    'http://localhost.evil.example',
  ])
    t.notOk(isAllowed(origin), origin);
  t.end();
});

void t.test('if Ingresses of two controllers match, the route does not depend on their order', async (t) => {
  const other = service('traefik', [[80]], { loadBalancer: { ingress: [{ ip: '127.8.8.8' }] } });
  const rules = { 'shop.localhost': [path('/a', 'Prefix', 'web')], '': [path('/a', 'Prefix', 'web')] };
  const ingresses = [ingress('a', rules, '127.9.9.9'), ingress('b', rules, '127.8.8.8')];
  for (let seed = 1; seed <= 8; seed++) {
    const named = { services: [controller, other], ingresses: shuffled(ingresses, seed) };
    for (const host of ['shop.localhost', 'localhost'])
      t.hasStrict(nameRoute(host, '/', named), { service: controller }, `${host}, seed ${seed}`);
  }
});
