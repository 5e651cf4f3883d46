import t from 'tap';
import { ApiError } from '../../../client/types.ts';
import { abandonedLease, deniedLoops, refusedLoops } from './stalled-loops.ts';

void t.test('abandonedLease reports only a long Lease that a stranger holds and does not renew', (t) => {
  const repairs = (holderIdentity: string, leaseDurationSeconds: number, ageSeconds: number): string[] => {
    const spec = { holderIdentity, leaseDurationSeconds, renewTime: new Date(0).toISOString() };
    const lease = { metadata: { name: 'kube-scheduler' }, spec };
    return abandonedLease(lease, ['replica-1'], ageSeconds * 1000).map(({ repair }) => repair);
  };
  t.strictSame(repairs('me', 3600, 40), ['kubectl -n kube-system delete lease kube-scheduler']);
  t.strictSame(repairs('host_1', 3600, 2), [], 'another scheduler renews it');
  t.strictSame(repairs('me', 60, 40), [], 'it expires soon');
  t.strictSame(repairs('replica-1_a', 3600, 40), [], 'a replica holds it');
  t.strictSame(repairs('', 3600, 40), [], 'it is released');
  t.end();
});

void t.test('deniedLoops reports the loops of replicas that no role allows to work', async (t) => {
  const denied = async (status: object | undefined, scheduler = 'replica-1_a'): Promise<string[]> => {
    const request = <T>(): Promise<T> =>
      status ? Promise.resolve({ status } as T) : Promise.reject(new Error('down'));
    const loops = await deniedLoops({ request }, { 'kube-scheduler': scheduler }, ['replica-1']);
    return loops.map(({ name }) => name);
  };
  t.strictSame(await denied({ allowed: false }), ['kube-controller-manager', 'kube-scheduler']);
  t.strictSame(await denied({ allowed: false }, 'host_1'), ['kube-controller-manager'], 'another scheduler leads');
  t.strictSame(await denied({ allowed: true }), []);
  t.strictSame(await denied({ allowed: false, denied: true }), [], 'a webhook denies');
  t.strictSame(await denied(undefined), [], 'no answer');
});

void t.test('refusedLoops reports a free Lease whose dry run admission refuses', async (t) => {
  const count = async (spec: object | undefined, writeCode: number): Promise<number> => {
    const request = async <T>(method: string, path: string): Promise<T> => {
      if (method === 'GET' && spec === undefined) throw new ApiError(404, 'NotFound', 'not found');
      if (method === 'GET') return { spec } as T;
      t.match(path, /\?dryRun=All$/);
      if (writeCode >= 400) throw new ApiError(writeCode, '', 'no');
      return {} as T;
    };
    return (await refusedLoops({ request }, 20_000)).length;
  };
  const held = { holderIdentity: 'replica-1_a', renewTime: new Date(0).toISOString(), leaseDurationSeconds: 30 };
  t.equal(await count(held, 403), 0, 'its holder may write, although we may not');
  t.equal(await count({ ...held, leaseDurationSeconds: 15 }, 403), 2, 'expired');
  t.equal(await count({ ...held, holderIdentity: '' }, 422), 2, 'released');
  t.equal(await count(undefined, 403), 2, 'missing');
  t.equal(await count(undefined, 201), 0);
  t.equal(await count({}, 409), 0, 'a replica has just taken it');
});
