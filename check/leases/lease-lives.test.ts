import t from 'tap';
import { checkHistory } from '../index.ts';
import type { Event, History, Kv, Operation, Request, Response, RevisionRecord } from '../history.ts';

const second = 1000;
const kv = (lease: string): Kv => ({ key: 'a', value: '1', createRevision: 2, modRevision: 2, version: 1, lease });
const put: Event = { type: 'put', kv: kv('7') };
const gone: Event = {
  type: 'delete',
  kv: { key: 'a', value: '', createRevision: 0, modRevision: 3, version: 0, lease: '0' },
};

let ids = 0;
const ok = (call: number, request: Request, response: Response): Operation => {
  ids++;
  return { id: ids, client: ids, call, return: call + 5, request, outcome: { status: 'ok', response } };
};
const grant = ok(
  10,
  { kind: 'lease-grant', lease: '7', ttlSeconds: 2 },
  { kind: 'lease-grant', lease: '7', ttlSeconds: 2, revision: 1 },
);
const write = ok(20, { kind: 'put', key: 'a', value: '1', lease: '7' }, { kind: 'put', revision: 2 });
const keepAlive = (call: number): Operation =>
  ok(call, { kind: 'lease-keep-alive', lease: '7' }, { kind: 'lease-keep-alive', ttlSeconds: 2, revision: 2 });
const revoke = (call: number, revision: number): Operation =>
  ok(call, { kind: 'lease-revoke', lease: '7' }, { kind: 'lease-revoke', revision });
const endAt = (time: number): RevisionRecord => ({ revision: 3, time, events: [gone], leaseEnd: '7' });

interface Case {
  readonly operations: readonly Operation[];
  readonly end?: RevisionRecord;
  readonly says?: RegExp;
}

const cases: Readonly<Record<string, Case>> = {
  'a lease that ends one TTL after its last renewal': { operations: [keepAlive(1000)], end: endAt(3000) },
  'a lease that ends less than one TTL after its last renewal': {
    operations: [keepAlive(1000)],
    end: endAt(2999),
    says: /lease 7 ended in revision 3, less than one TTL after a keep-alive/,
  },
  'a lease that ends early by revocation': { operations: [keepAlive(1000), revoke(1500, 3)], end: endAt(1501) },
  'a renewal that succeeds while the lease ends': {
    operations: [keepAlive(2009)],
    end: endAt(2010),
    says: /lease 7 ended in revision 3, less than one TTL after a keep-alive/,
  },
  'a renewal after the lease has ended': {
    operations: [keepAlive(2020)],
    end: endAt(2015),
    says: /lease 7 had ended in revision 3 when it was kept alive/,
  },
  'a key that survives a revocation': {
    operations: [revoke(1500, 2)],
    says: /a=.* survives lease 7, which was revoked/,
  },
  'a key that survives the end of its lease': {
    operations: [],
    end: { ...endAt(3000), events: [{ type: 'put', kv: { ...kv('7'), modRevision: 3, version: 2 } }] },
    says: /a=.* survives the end of lease 7 in revision 3/,
  },
};

for (const [name, { operations, end, says }] of Object.entries(cases)) {
  void t.test(`${name} is ${says === undefined ? 'accepted' : 'reported'}`, (t) => {
    const { violations } = checkHistory({
      unitsPerSecond: second,
      operations: [grant, write, ...operations],
      revisions: [{ revision: 2, time: 22, events: [put] }, ...(end ? [end] : [])],
    });
    const found = violations.filter(({ checker }) => checker === 'Lease').map(({ text }) => text);
    if (says === undefined) t.strictSame(violations, []);
    else t.match(found.join('\n'), says);
    t.end();
  });
}

const textsOf = (history: History, searchOperationsMax = 0): string =>
  checkHistory({ ...history, unitsPerSecond: second }, { searchOperationsMax })
    .violations.map(({ text }) => text)
    .join('\n');

void t.test('a lease without keys must exist for one TTL after a keep-alive', (t) => {
  const refused = (call: number): Operation => ({
    ...ok(call, write.request, { kind: 'put', revision: 1 }),
    outcome: { status: 'error', error: 'lease-not-found' },
  });
  const expired = (call: number): Operation =>
    ok(call, { kind: 'lease-keep-alive', lease: '7' }, { kind: 'lease-keep-alive', ttlSeconds: 0, revision: 1 });
  const after = (...operations: Operation[]): History => ({
    operations: [grant, keepAlive(1500), ...operations],
    revisions: [],
  });
  t.match(textsOf(after(expired(3494))), /lease 7 is reported as gone/);
  t.match(textsOf(after(refused(3494))), /missing lease \(7\)/);
  t.equal(textsOf(after(expired(3495), refused(3495)), 10), '');
  t.equal(textsOf(after(revoke(2500, 1), expired(2600), refused(2700)), 10), '', 'a revocation ends it sooner');
  t.equal(textsOf(after(expired(3600), keepAlive(3700)), 10), '', 'a new leader may renew an expired lease');
  t.match(textsOf(after(keepAlive(3600), refused(3601)), 10), /no order of the operations/);
  t.end();
});

void t.test('a put must not use a lease that has ended', (t) => {
  const again: Event = { type: 'put', kv: { ...kv('7'), createRevision: 4, modRevision: 4 } };
  const after = (...operations: Operation[]): History => ({
    operations: [grant, write, ...operations, ok(9000, write.request, { kind: 'put', revision: 4 })],
    revisions: [
      { revision: 2, time: 22, events: [put] },
      { revision: 3, time: 6000, events: [gone] },
      { revision: 4, time: 9002, events: [again] },
    ],
  });
  const unanswered = (request: Request): Operation => ({ ...revoke(5000, 3), request, outcome: { status: 'unknown' } });
  const says = /revision 3 .* ended lease 7, but revision 4 attaches a key to it/;
  t.match(textsOf(after()), says);
  t.match(textsOf(after(unanswered({ kind: 'lease-revoke', lease: '7' }))), says);
  t.equal(textsOf(after(unanswered({ kind: 'delete', key: 'a' }))), '', 'a delete explains revision 3');
  t.equal(textsOf(after(unanswered(grant.request))), '', 'the lease may have been granted again');
  t.end();
});
