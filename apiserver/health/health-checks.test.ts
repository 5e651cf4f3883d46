import t from 'tap';
import type { EtcdClient, RangeRequest } from '../storage/etcd-client.ts';
import type { Storages } from '../objects/storages.ts';
import { healthChecks } from './health-checks.ts';

void t.test('the etcd health check bypasses its cached result if the member has lost its leader', async (t) => {
  let reads = 0;
  let leader = '7';
  const client = {
    status: () => Promise.resolve({ version: '3.6.0', leader }),
    range: () => {
      reads++;
      return leader === '0' ? Promise.reject(new Error('no leader')) : Promise.resolve({ kvs: [] });
    },
  } as unknown as EtcdClient;
  const storages = { prefix: '/registry/', ready: true } as Storages;
  const check = healthChecks(client, storages, () => false).find(({ name }) => name === 'etcd')!;
  await check.check();
  t.equal(reads, 1);
  await check.check();
  t.ok(reads <= 2, 'a successful check is cached for a while');
  const before = reads;
  leader = '0';
  await t.rejects(Promise.resolve(check.check()), /no leader/);
  t.equal(reads, before + 1);
});

void t.test('the etcd health check fails as soon as the store refuses reads, and needs one quorum read', async (t) => {
  let quorumReads = 0;
  let isLockedOut = false;
  const client = {
    status: () => Promise.resolve({ leader: '7' }),
    range: ({ serializable }: RangeRequest) => {
      if (serializable !== true) quorumReads++;
      return isLockedOut ? Promise.reject(new Error('permission denied')) : Promise.resolve({ kvs: [] });
    },
  } as unknown as EtcdClient;
  const storages = { prefix: '/registry/', ready: true } as Storages;
  const check = healthChecks(client, storages, () => false).find(({ name }) => name === 'etcd')!;
  await check.check();
  await check.check();
  t.equal(quorumReads, 1);
  isLockedOut = true;
  await t.rejects(Promise.resolve(check.check()), /permission denied/);
});
