import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import type { Lease } from '../../mvcc/types.ts';
import { Lessor } from './lessor.ts';

function make() {
  let nowMs = 0;
  let advance = (_byMs: number): void => {};
  const leases = new Map<bigint, Lease>();
  const fixture = {
    term: undefined as number | undefined,
    confirmed: true,
    revoked: [] as string[],
    outcome: Promise.resolve(),
  };
  const onAdvance = (action: typeof advance): (() => void) => {
    advance = action;
    return () => {};
  };
  const lessor = new Lessor({
    clock: { ...systemClock, monotonicMs: () => nowMs, every: () => () => {}, onAdvance },
    log: silentLog,
    leases: () => leases,
    leadingTerm: () => fixture.term,
    confirm: async () => {
      await Promise.resolve();
      if (!fixture.confirmed) throw new Error('no quorum');
    },
    isBusy: () => false,
    revoke: (id, { term, renewals }) => {
      fixture.revoked.push(`${id} term ${term} renewals ${renewals}`);
      return fixture.outcome;
    },
  });
  const grant = (id: bigint, ttl: number): void => {
    const lease: Lease = { id, ttl, renewals: 0, keys: new Set() };
    leases.set(id, lease);
    lessor.started(lease);
  };
  return {
    lessor,
    fixture,
    leases,
    grant,
    pass: (ms: number) => void (nowMs += ms),
    advance: (ms: number) => advance(ms),
  };
}

void t.test('the leader revokes only expired leases', async (t) => {
  const { lessor, fixture, grant, pass } = make();
  fixture.term = 3;
  grant(1n, 5);
  grant(2n, 60);
  pass(4999);
  await lessor.check();
  t.strictSame([fixture.revoked, lessor.remainingS(1n), lessor.remainingS(2n)], [[], 0, 55]);
  pass(1);
  t.equal(lessor.remainingS(1n), 0, 'an expired lease exists until it is revoked, and a client can still renew it');
  await lessor.check();
  t.strictSame(fixture.revoked, ['1 term 3 renewals 0']);
  lessor.ended(1n);
  t.equal(lessor.remainingS(1n), undefined);
});

void t.test('a follower, or a leader without a quorum, revokes nothing (etcd PR 17425)', async (t) => {
  const { lessor, fixture, grant, pass } = make();
  grant(1n, 5);
  pass(9000);
  await lessor.check();
  fixture.term = 3;
  fixture.confirmed = false;
  await lessor.check();
  fixture.confirmed = true;
  const checking = lessor.check();
  fixture.term = 4;
  await checking;
  t.strictSame(fixture.revoked, [], 'a leader whose term ended during the check revokes nothing');
});

void t.test('a leader renews a lease without a log entry once a quorum confirms its leadership', async (t) => {
  const { lessor, fixture, leases, grant, pass } = make();
  grant(1n, 5);
  pass(3000);
  t.equal(await lessor.renew(1n), undefined, 'a follower must renew through the log');
  fixture.term = 3;
  t.equal(await lessor.renew(1n), 5);
  t.equal(lessor.remainingS(1n), 5);
  const renewing = lessor.renew(1n);
  fixture.term = 4;
  t.equal(await renewing, undefined, 'a leader that is deposed during its quorum check does not renew');
  const late = lessor.renew(1n);
  leases.delete(1n);
  t.equal(await late, 0, 'the lease was revoked during the leadership check (etcd issue 20271)');
  fixture.confirmed = false;
  await t.rejects(lessor.renew(1n), /no quorum/);
});

void t.test('if a renewal races with the expiry of a lease, only one of them wins', async (t) => {
  const { lessor, fixture, leases, grant, pass } = make();
  fixture.term = 3;
  grant(1n, 5);
  pass(5000);
  const [renewed] = await Promise.all([lessor.renew(1n), lessor.check()]);
  t.strictSame([renewed, fixture.revoked], [5, []], 'a renewal during the leadership check prevents the revocation');
  pass(5000);
  fixture.outcome = Promise.reject(new Error('timed out'));
  await lessor.check();
  t.equal(fixture.revoked.length, 1);
  t.equal(await lessor.renew(1n), undefined, 'a revocation may be in the log, so the renewal must go through the log');
  lessor.started({ ...leases.get(1n)!, renewals: 1 });
  t.equal(await lessor.renew(1n), 5, 'a renewal was applied before the revocation, so the lease lives on');
});

void t.test('a new leader resets the TTL of every lease', async (t) => {
  const { lessor, fixture, grant, pass } = make();
  grant(1n, 5);
  pass(4000);
  lessor.extendAll();
  fixture.term = 4;
  pass(4000);
  await lessor.check();
  t.strictSame(fixture.revoked, []);
  t.equal(lessor.remainingS(1n), 1);
});

void t.test('advanceWallClock expires long leases, but spares short ones, which serve as heartbeats', async (t) => {
  const { lessor, fixture, grant, advance } = make();
  fixture.term = 1;
  grant(1n, 3660);
  grant(2n, 15);
  advance(3_700_000);
  await lessor.check();
  t.strictSame([fixture.revoked, lessor.remainingS(2n)], [['1 term 1 renewals 0'], 15]);
});
