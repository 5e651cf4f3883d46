import t from 'tap';
import type { Test } from 'tap';
import { sleep, systemClock } from '../base/clock.ts';
import { UserError } from '../base/user-error.ts';
import { createKubeClient } from './kube-client.ts';
import { startLeaderElection, type LeaderElector } from './leader-election.ts';
import { leases } from './resources.ts';
import { eventually } from '../testing/eventually.ts';
import { FakeApiServer } from './testing/fake-api-server.ts';
import { FakeStatus, FakeStore } from './testing/fake-store.ts';
import type { KubeClient } from './types.ts';
import type { Lease } from '../api/types/coordination-v1.ts';

const timing = { leaseDurationMs: 2000, renewDeadlineMs: 1200, retryPeriodMs: 100 };
/** durations so long that the lease never expires, even on a busy machine */
const longTimes = { leaseDurationMs: 600_000, renewDeadlineMs: 500_000, retryPeriodMs: 100 };

/** Each candidate has its own API server, so that a test can cut off a single candidate. The servers share a store. */
async function cluster(test: Test, identities: string[], times = timing) {
  const store = new FakeStore();
  const leading = new Set<string>();
  let mostAtOnce = 0;
  const candidates = await Promise.all(
    identities.map(async (identity) => {
      const server = new FakeApiServer([leases], store);
      const client = createKubeClient({ servers: [await server.listen()] });
      const options = { client, namespace: 'kube-system', name: 'x', identity, ...times };
      const elector: LeaderElector = startLeaderElection(options, async (signal) => {
        leading.add(identity);
        mostAtOnce = Math.max(mostAtOnce, leading.size);
        await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
        leading.delete(identity);
      });
      return { identity, server, client, elector };
    }),
  );
  test.teardown(async () => {
    await Promise.all(candidates.map((c) => c.elector.stop()));
    await Promise.all(candidates.map((c) => c.client.close()));
    await Promise.all(candidates.map((c) => c.server.close()));
  });
  const lease = (): Lease['spec'] => (store.find(leases, 'kube-system', 'x') as Lease)?.spec;
  const leader = () => candidates.find((c) => leading.has(c.identity));
  return { candidates, leading, leader, lease, mostAtOnce: () => mostAtOnce };
}

void t.test('times that cannot work are refused as a mistake of the user', (test) => {
  const wrong = [
    [{ retryPeriodMs: 0 }, 'the retry period must be greater than 0'],
    [{ leaseDurationMs: 1200 }, 'the lease duration must be greater than the renew deadline'],
    [{ retryPeriodMs: 1000 }, 'the renew deadline must be greater than 1.2 times the retry period'],
  ] as const;
  for (const [times, why] of wrong) {
    const options = {
      client: {} as KubeClient,
      namespace: 'kube-system',
      name: 'x',
      identity: 'a',
      ...timing,
      ...times,
    };
    test.throws(() => startLeaderElection(options, async () => {}), new UserError(`leader election: ${why}`));
  }
  test.end();
});

void t.test('one of several candidates leads and keeps renewing', async (test) => {
  const times = { leaseDurationMs: 5000, renewDeadlineMs: 4000, retryPeriodMs: 100 };
  const { leading, leader, lease, mostAtOnce } = await cluster(test, ['a', 'b', 'c'], times);
  await eventually('a leader', () => leading.size === 1);
  const first = leader()?.identity;
  const renewTime = lease()?.renewTime;
  await eventually(
    'the leader has renewed for longer than one lease duration',
    () => Date.parse(lease()?.renewTime ?? '') - Date.parse(renewTime ?? '') > 5200,
  );
  test.equal(leader()?.identity, first);
  test.equal(lease()?.holderIdentity, first);
  test.equal(lease()?.leaseDurationSeconds, 5);
  test.equal(lease()?.leaseTransitions, 0);
  test.equal(mostAtOnce(), 1);
});

void t.test('stop releases the lease, and another candidate acquires it at once', async (test) => {
  const { leading, leader, lease } = await cluster(test, ['a', 'b'], longTimes);
  await eventually('a leader', () => leading.size === 1);
  const first = leader();
  await first?.elector.stop();
  await eventually('another leader', () => leading.size === 1);
  test.not(leader()?.identity, first?.identity);
  test.equal(lease()?.leaseTransitions, 1);
});

void t.test('a waiting candidate does not poll, and learns from a watch that the lease is free', async (test) => {
  const server = new FakeApiServer([leases]);
  const client = createKubeClient({ servers: [await server.listen()] });
  // with this retry period, a candidate that polls would need minutes to notice the free lease
  const options = {
    client,
    namespace: 'kube-system',
    name: 'x',
    ...longTimes,
    retryPeriodMs: 300_000,
    renewPeriodMs: 100,
  };
  let leader = '';
  const campaign = (identity: string): LeaderElector =>
    startLeaderElection({ ...options, identity }, async (signal) => {
      leader = identity;
      await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
    });
  const first = campaign('a');
  await eventually('a leads', () => leader === 'a');
  const asked: string[] = [];
  const second = campaign('b');
  test.teardown(async () => {
    await Promise.all([first.stop(), second.stop()]);
    await client.close();
    await server.close();
  });
  await eventually('b knows who leads', () => second.leader() === 'a');
  server.intercept = (method) => void asked.push(method);
  await eventually('some renewals', () => asked.filter((method) => method === 'PUT').length > 5);
  test.ok(asked.filter((method) => method === 'GET').length <= 1, 'the follower watches and does not poll');
  await first.stop();
  await eventually('b leads', () => leader === 'b');
});

void t.test('with a LeaseWitness, a dead holder’s Lease is free at once, and a cut-off leader stops', async (test) => {
  const server = new FakeApiServer([leases]);
  const client = createKubeClient({ servers: [await server.listen()] });
  let gone = '';
  const leading = new Set<string>();
  const campaign = (identity: string): LeaderElector => {
    const witness = { isGone: (holder: string) => holder === gone, isCutOff: () => identity === gone };
    const options = { client, namespace: 'kube-system', name: 'x', identity, ...longTimes, witness };
    return startLeaderElection(options, async (signal) => {
      leading.add(identity);
      await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
      leading.delete(identity);
    });
  };
  const first = campaign('a');
  await eventually('a leads', () => leading.has('a'));
  const second = campaign('b');
  test.teardown(async () => {
    await Promise.all([first.stop(), second.stop()]);
    await client.close();
    await server.close();
  });
  await eventually('b knows who leads', () => second.leader() === 'a');
  gone = 'a';
  await eventually('b alone leads', () => leading.has('b') && leading.size === 1);
  gone = '';
  await eventually('a knows who leads', () => first.leader() === 'b');
  test.strictSame([...leading], ['b']);
});

void t.test('with a LeaseWitness, stop does not wait for a server that no longer answers', async (test) => {
  const server = new FakeApiServer([leases]);
  const client = createKubeClient({ servers: [await server.listen()] });
  test.teardown(async () => {
    await client.close();
    await server.close();
  });
  let answers = true;
  const silent = Object.create(client) as KubeClient;
  silent.request = <T>(...[method, path, body, signal]: Parameters<KubeClient['request']>): Promise<T> =>
    answers
      ? client.request<T>(method, path, body, signal)
      : new Promise((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason as Error)));
  const witness = { isGone: () => false, isCutOff: () => false };
  const options = { client: silent, namespace: 'kube-system', name: 'x', identity: 'a', ...longTimes, witness };
  const elector = startLeaderElection(options, async (signal) => {
    await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
  });
  await eventually('it leads', () => elector.isLeader());
  answers = false;
  await elector.stop();
  test.notOk(elector.isLeader());
});

void t.test('a leader that cannot renew steps down before another may lead, and campaigns again', async (test) => {
  const { leading, leader, candidates, mostAtOnce } = await cluster(test, ['a', 'b'], {
    ...timing,
    leaseDurationMs: 4000,
  });
  await eventually('a leader', () => leading.size === 1);
  const first = leader();
  if (!first) throw new Error('no leader');
  first.server.intercept = () => new FakeStatus(500, '', 'away');
  await eventually('stepped down', () => !leading.has(first.identity));
  test.notOk(first.elector.isLeader());
  await eventually('the other leads', () => leading.size === 1);
  test.equal(mostAtOnce(), 1);
  first.server.intercept = () => undefined;
  await candidates.find((c) => c !== first)?.elector.stop();
  await eventually('the first leads again', () => leading.has(first.identity));
});

void t.test('a leader whose renewals are slow increases its lease duration', async (test) => {
  const server = new FakeApiServer([leases]);
  const client = createKubeClient({ servers: [await server.listen()] });
  const slow = Object.create(client) as KubeClient;
  slow.request = async <T>(...[method, path, body, signal]: Parameters<KubeClient['request']>): Promise<T> => {
    const answer = await client.request<T>(method, path, body, signal);
    if (method === 'PUT') await sleep(900, systemClock, signal);
    return answer;
  };
  let sinceMs = Infinity;
  const options = { client: slow, namespace: 'kube-system', name: 'x', identity: 'a', ...timing };
  const elector = startLeaderElection(options, async (signal) => {
    sinceMs = systemClock.monotonicMs();
    await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
    sinceMs = Infinity;
  });
  test.teardown(async () => {
    await elector.stop();
    await client.close();
    await server.close();
  });
  const longMs = 2 * timing.renewDeadlineMs;
  await eventually('it leads past the renew deadline', () => systemClock.monotonicMs() - sinceMs > longMs);
  test.ok(
    (server.store.find(leases, 'kube-system', 'x') as Lease).spec!.leaseDurationSeconds! > 2,
    'the Lease announces a longer duration',
  );
});

void t.test('a candidate measures the lease’s duration by its own clock, despite clock skew', async (test) => {
  const store = new FakeStore();
  const server = new FakeApiServer([leases], store);
  const client = createKubeClient({ servers: [await server.listen()] });
  // The dead holder's clock was far ahead.
  const spec = { holderIdentity: 'dead', leaseDurationSeconds: 1, renewTime: '2999-01-01T00:00:00.000000Z' };
  store.create(leases, 'kube-system', { metadata: { name: 'x' }, spec } as Lease);
  let led = false;
  const options = { client, namespace: 'kube-system', name: 'x', identity: 'a', ...longTimes };
  const elector = startLeaderElection(options, async (signal) => {
    led = true;
    await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
  });
  await eventually('leads', () => led);
  test.ok(elector.isLeader());
  test.equal(elector.leader(), 'a');
  await elector.stop();
  await client.close();
  await server.close();
});

for (const [title, change, holder] of [
  ['releases a lease that has changed since the last response', { metadata: { labels: { seen: 'yes' } } }, ''],
  ['keeps a lease that another candidate has taken', { spec: { holderIdentity: 'b' } }, 'b'],
] as const) {
  void t.test(`stop ${title}`, async (test) => {
    const { candidates, leading, lease } = await cluster(test, ['a'], { ...longTimes, retryPeriodMs: 100_000 });
    await eventually('a leader', () => leading.size === 1);
    candidates[0]?.server.store.patch(leases, 'kube-system', 'x', change, '');
    await candidates[0]?.elector.stop();
    test.equal(lease()?.holderIdentity, holder);
  });
}
