import t from 'tap';
import { ApiError } from '../../../client/types.ts';
import { abandonedLease, deniedLoops } from './stalled-loops.ts';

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
    const loops = await deniedLoops(() => ({ request }), { 'kube-scheduler': scheduler }, ['replica-1']);
    return loops.map(({ name }) => name);
  };
  t.strictSame(await denied({ allowed: false }), ['kube-controller-manager', 'kube-scheduler']);
  t.strictSame(await denied({ allowed: false }, 'host_1'), ['kube-controller-manager'], 'another scheduler leads');
  t.strictSame(await denied({ allowed: true }), []);
  t.strictSame(await denied({ allowed: false, denied: true }), [], 'a webhook denies');
  t.strictSame(await denied(undefined), [], 'no answer');
});

void t.test('deniedLoops reports a loop whose own user may not write its Lease', async (t) => {
  const blocked = async (hasLease: boolean, writeCode: number): Promise<string[]> => {
    const clientAs = (user?: string) => ({
      async request<T>(method: string, path: string): Promise<T> {
        if (method === 'GET' && !hasLease) throw new ApiError(404, 'NotFound', 'not found');
        if (method === 'GET' || user === undefined) return { status: { allowed: true } } as T;
        t.match(`${method} ${path}`, hasLease ? /^PUT .*\?dryRun=All$/ : /^POST .*\?dryRun=All$/);
        if (user === 'system:kube-scheduler') throw new ApiError(writeCode, '', 'no');
        return {} as T;
      },
    });
    return (await deniedLoops(clientAs, {}, [])).map(({ name }) => name);
  };
  t.strictSame(await blocked(true, 422), ['kube-scheduler']);
  t.strictSame(await blocked(false, 403), ['kube-scheduler']);
  t.strictSame(await blocked(true, 409), [], 'its holder has just renewed it');
});

void t.test('deniedLoops reports the controllers if stored Secrets cannot be read', async (t) => {
  const loops = (reason: string) => {
    async function request<T>(_method: string, path: string): Promise<T> {
      if (path.startsWith('/api/v1/secrets?')) throw new ApiError(500, reason, 'no key for default/a');
      return { status: { allowed: true } } as T;
    }
    return deniedLoops(() => ({ request }), {}, []);
  };
  t.match(await loops('StorageReadError'), [
    { name: /^kube-controller-manager$/, why: /no key for default\/a.*--encryption-provider-config/, isPartial: true },
  ]);
  t.strictSame(await loops('InternalError'), []);
});
