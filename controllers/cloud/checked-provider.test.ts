import t from 'tap';
import { messageOf } from '../../base/message-of.ts';
import { wrongTypeFaults } from '../../testing/wrong-types.ts';
import { CheckedProvider, resultChecks } from './checked-provider.ts';
import { providerChecks } from './provider-conformance.ts';

type Parts = Record<string, Record<string, (subject: object) => Promise<unknown>>>;

/** Calls a method such as `instances.exists` of a provider that implements it with `own`. */
function call(path: string, own: unknown, timeoutMs?: number): Promise<unknown> {
  const [part = '', method = ''] = path.split('.');
  const checked = new CheckedProvider({ name: 'mine', [part]: { [method]: own } }, timeoutMs);
  return (checked as unknown as Parts)[part]![method]!({});
}

const failureOf = (work: Promise<unknown>): Promise<string> => work.then(() => 'accepted', messageOf);
const throwing = (thrown: unknown) => (): never => {
  throw thrown;
};

const status = { ingress: [{ ip: '192.0.2.1', ports: [{ port: 80, protocol: 'TCP' }] }, { hostname: 'lb.example' }] };
const metadata = { providerId: 'mine://a', addresses: [{ type: 'ExternalIP', address: '192.0.2.7' }] };
const validResults = {
  'instances.exists': false,
  'instances.isShutDown': true,
  'instances.metadata': { ...metadata, podCidrs: ['10.7.0.0/24'], zone: 'a', labels: { rack: 'a' } },
  'loadBalancers.get': status,
  'loadBalancers.ensure': status,
  'routes.list': [{ node: 'a', cidr: '10.7.0.0/24' }],
};

void t.test('each failure of each method names the provider and the method', async (t) => {
  const keepAlive = setInterval(() => {}, 1000);
  t.teardown(() => clearInterval(keepAlive));
  const cycle = new Error('again');
  cycle.cause = cycle;
  const failures = [
    [throwing(new Error('fetch failed', { cause: new Error('refused') })), 'fetch failed: refused'],
    [throwing(cycle), 'again'],
    [throwing(new Error('401')), '401'],
    [throwing({ code: 403, message: 'quota exceeded' }), 'quota exceeded'],
    [throwing({ code: 403 }), '{ code: 403 }'],
    [throwing(undefined), 'undefined'],
    [() => new Promise(() => {}), 'no answer within 0.001 s'],
    [undefined, 'the method is missing'],
  ] as const;
  for (const [part, methods] of Object.entries(resultChecks)) {
    for (const path of Object.keys(methods).map((method) => `${part}.${method}`)) {
      for (const [own, text] of failures) {
        t.equal(await failureOf(call(path, own, 1)), `cloud provider mine: ${path}(): ${text}`);
      }
    }
  }
});

void t.test('valid results pass unchanged, and a wrong type at any place fails the call', async (t) => {
  for (const [path, valid] of Object.entries(validResults)) {
    t.strictSame(await call(path, () => valid), valid, path);
    const use = async (result: unknown): Promise<void> => void (await call(path, () => result));
    t.strictSame(await wrongTypeFaults(valid, use, { maps: ['labels'] }), [], path);
  }
  t.equal(await call('instances.metadata', () => undefined), undefined);
  t.equal(await call('loadBalancers.get', () => undefined), undefined);
  const routes = [{ node: 'a', cidr: '10.7.0.0/24', id: 7 }];
  t.strictSame(await call('routes.list', () => routes), routes, 'a route keeps the fields of the provider');
});

void t.test('results that the controllers cannot use fail the call', async (t) => {
  const cases = [
    ['instances.exists', undefined, /must be true or false/],
    ['instances.exists', null, /must be true or false/],
    ['instances.metadata', { providerID: 'mine://a', addresses: [] }, /must have a providerId/],
    ['instances.metadata', { providerId: 'mine://a' }, /must have addresses/],
    ['instances.metadata', { ...metadata, labels: { 'a b': 'c' } }, /labels: Invalid value/],
    ['loadBalancers.ensure', undefined, /must have an address/],
    ['loadBalancers.ensure', '192.0.2.1', /must have an address/],
    ['loadBalancers.ensure', { ip: '192.0.2.1' }, /must have an address/],
    ['loadBalancers.ensure', { ingress: [{ ip: 'lb.local' }] }, /must be a valid IP address/],
    ['routes.list', undefined, /must be a list/],
  ] as const;
  for (const [path, result, text] of cases) t.match(await failureOf(call(path, () => result)), text);
});

void t.test('a method keeps its object as `this`', async (t) => {
  const instances = {
    isThere: true,
    async exists() {
      return this.isThere;
    },
  };
  t.equal(await new CheckedProvider({ name: 'mine', instances } as never).instances?.exists({}), true);
});

void t.test('providerChecks finds absent, misspelled, incomplete and failing parts', async (t) => {
  const instances = { exists: () => false, isShutDown: () => false, metadata: () => undefined };
  const failures = async (parts: object): Promise<string[]> => {
    const checks = providerChecks({ name: 'mine', ...parts });
    return (await Promise.all(checks.map(({ run }) => failureOf(run())))).filter((text) => text !== 'accepted');
  };
  t.strictSame(await failures({ instances, router: new Map() }), []);
  t.strictSame(await failures({}), ['it has none of instances, loadBalancers and routes']);
  t.strictSame(await failures({ instance: instances }), [
    'instance is not a part of a provider. Did you mean instances?',
  ]);
  t.strictSame(await failures({ instances: { exists: () => true } }), ['instances lacks isShutDown(), metadata()']);
  t.strictSame(await failures({ instances: { ...instances, exists: throwing('401') } }), [
    'cloud provider mine: instances.exists(): 401',
  ]);
});

void t.test('providerChecks deletes its route if the check fails', async (t) => {
  let count = 0;
  const routes = { create: async () => void count++, delete: async () => void count--, list: async () => [] };
  await t.rejects(providerChecks({ name: 'mine', routes }).at(-1)!.run());
  t.equal(count, 0);
});
