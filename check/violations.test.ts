import t from 'tap';
import { checkHistory, type CheckOptions } from './index.ts';
import type {
  DeleteResult,
  Event,
  History,
  MemberState,
  PutResult,
  RangeResult,
  Request,
  TxnResult,
} from './history.ts';
import { answer, operation, buildStory, eventResponses, type Mutable, type Story } from './testing/story.ts';

interface Case {
  readonly checker: string;
  readonly says: RegExp;
  readonly more?: readonly Request[];
  readonly corrupt: (story: Story) => void;
  readonly options?: CheckOptions;
  readonly ends?: Partial<History>;
}

type Range = Mutable<RangeResult>;
const put = (key: string, value: string): Request => ({ kind: 'put', key, value });
const events = (story: Story, revision: number): Mutable<Event>[] => story.revisions[revision - 2]!.events;
const member = (name: string, revision: number, hash: string): MemberState => ({
  member: name,
  revision,
  hash,
  compactRevision: 5,
});

const operationCases: Readonly<Record<string, Case>> = {
  'stale read': {
    checker: 'Linearizable',
    says: /stale read: answered from revision 2 though watch 1 had seen revision 3/,
    corrupt: (story) => (answer(story, 3).revision = 2),
  },
  'a read misses an unanswered write that a watch has delivered': {
    checker: 'Linearizable',
    says: /stale read: answered from revision 10 though watch 1 had seen revision 11/,
    corrupt: (story) => Object.assign(answer(story, 17), { revision: 10, kvs: [], count: 0 }),
  },
  'a live lease is granted again': {
    checker: 'Lease',
    says: /lease 8 was granted again/,
    more: [
      { kind: 'lease-grant', lease: '8', ttlSeconds: 100 },
      { kind: 'lease-grant', lease: '8', ttlSeconds: 100 },
    ],
    corrupt: (story) => (operation(story, 22).outcome = operation(story, 21).outcome),
    ends: { unitsPerSecond: 10 },
  },
  'a transaction uses a revoked lease': {
    checker: 'Lease',
    says: /lease 7 was revoked before/,
    more: [{ kind: 'txn', compare: [], success: [{ kind: 'put', key: 'm', value: '1' }], failure: [] }],
    corrupt: (story) =>
      Object.assign(operation(story, 21).request, { success: [{ kind: 'put', key: 'm', value: '1', lease: '7' }] }),
  },
  'read from the future': {
    checker: 'Linearizable',
    says: /3 was made by a write that began after a client had seen revision 3/,
    corrupt: (story) => Object.assign(operation(story, 3), { call: 16, return: 18 }),
  },
  'unanswered write seen before it was sent': {
    checker: 'Linearizable',
    says: /revision 11 .*seen before it was called/,
    corrupt: (story) => (operation(story, 16).call = 500),
  },
  'unanswered write applied before it was sent': {
    checker: 'Linearizable',
    says: /revision 11 .*seen before it was called/,
    corrupt: (story) => (operation(story, 16).call = 174),
  },
  'lost acknowledged write at the end': {
    checker: 'Durable',
    says: /acknowledged write is lost: revision 12, which never existed/,
    more: [put('e', '9')],
    corrupt: (story) => story.revisions.pop(),
  },
  'acknowledged write overwritten': {
    checker: 'Durable',
    says: /acknowledged write is lost: its revision 3 .*b=2.*b=other/s,
    corrupt: (story) => (events(story, 3)[0]!.kv.value = 'other'),
  },
  'duplicate write': {
    checker: 'Linearizable',
    says: /revision 12 .* duplicate write: it was acknowledged with revision 10/,
    more: [put('c', '7')],
    corrupt: (story) => story.operations.pop(),
  },
  'write applied although it was reported as failed': {
    checker: 'Linearizable',
    says: /revision 11 .*reported as not applied/,
    corrupt: (story) => (operation(story, 16).outcome = { status: 'failed' }),
  },
  'write without a request': {
    checker: 'Linearizable',
    says: /revision 12 .*by no operation of the history/,
    more: [put('e', '9')],
    corrupt: (story) => story.operations.pop(),
  },
  'two writes with the same revision': {
    checker: 'Linearizable',
    says: /two writes have the same revision 2/,
    corrupt: (story) => (answer(story, 2).revision = 2),
  },
  'revision goes back': {
    checker: 'Linearizable',
    says: /revision goes back: 2 was made by a write that began after a client had seen revision 3/,
    corrupt: (story) => {
      Object.assign(operation(story, 1), { call: 20, return: 25 });
      Object.assign(operation(story, 2), { call: 10, return: 15 });
    },
  },
  'value that no client wrote': {
    checker: 'Linearizable',
    says: /wrong answer at revision 3: should have a=1 .*has a=99/,
    corrupt: (story) => (answer<Range>(story, 3).kvs[0]!.value = '99'),
  },
  'lost update: two comparisons with the same revision succeed': {
    checker: 'Linearizable',
    says: /should have taken the else branch/,
    more: [{ ...(buildStory().operations[3]!.request as Request) }],
    corrupt: (story) => {
      const txn = answer<Mutable<TxnResult>>(story, 21);
      Object.assign(txn, { succeeded: true, responses: [{ kind: 'put' }] });
    },
  },
  'comparison that should succeed does not': {
    checker: 'Linearizable',
    says: /#4 .*did not succeed/s,
    corrupt: (story) =>
      Object.assign(answer<Mutable<TxnResult>>(story, 4), { succeeded: false, responses: [], revision: 3 }),
  },
  'half of a transaction applied': {
    checker: 'Durable',
    says: /its revision 9 .*put q=6/,
    corrupt: (story) => events(story, 9).pop(),
  },
  'deleted count wrong': {
    checker: 'Linearizable',
    says: /should have deleted 1, says 2/,
    corrupt: (story) => (answer<Mutable<DeleteResult>>(story, 5).deleted = 2),
  },
  'a delete removes a key but reports that it found nothing': {
    checker: 'Linearizable',
    says: /revision 5 .*delete b/,
    corrupt: (story) =>
      Object.assign(answer<Mutable<DeleteResult>>(story, 5), { deleted: 0, prevKvs: [], revision: 4 }),
  },
  'previous value of a delete wrong': {
    checker: 'Linearizable',
    says: /should have b=2 .*has b=old/,
    corrupt: (story) => (answer<Mutable<DeleteResult>>(story, 5).prevKvs![0]!.value = 'old'),
  },
  'previous value of a put wrong': {
    checker: 'Linearizable',
    says: /prevKv should be c=5 .*is c=old/,
    corrupt: (story) => (answer<Mutable<PutResult>>(story, 15).prevKv!.value = 'old'),
  },
  'version wrong': {
    checker: 'Linearizable',
    says: /version 1\), has .*version 2\)/,
    corrupt: (story) => (answer<Range>(story, 3).kvs[0]!.version = 2),
  },
  'create revision wrong': {
    checker: 'Linearizable',
    says: /create 2, .*create 3/,
    corrupt: (story) => (answer<Range>(story, 3).kvs[0]!.createRevision = 3),
  },
  'key left out of a list': {
    checker: 'Linearizable',
    says: /should have c=7 .*has d=8/,
    corrupt: (story) => answer<Range>(story, 20).kvs.splice(1, 1),
  },
  'deleted key comes back': {
    checker: 'Linearizable',
    says: /should have nothing, has b=2/,
    corrupt: (story) => answer<Range>(story, 6).kvs.push(answer<Mutable<DeleteResult>>(story, 5).prevKvs![0]!),
  },
  'count of a list wrong': {
    checker: 'Linearizable',
    says: /should count 5 keys, counts 3/,
    corrupt: (story) => (answer<Range>(story, 20).count = 3),
  },
  'truncated list without the `more` flag': {
    checker: 'Linearizable',
    says: /should say more=true, says false/,
    corrupt: (story) => (answer<Range>(story, 20).more = false),
  },
  'refused as compacted without a compaction': {
    checker: 'Linearizable',
    says: /refused as compacted, but no compaction went beyond 5/,
    corrupt: (story) => Object.assign(operation(story, 18).request, { revision: 5 }),
  },
  'read of a compacted revision': {
    checker: 'Linearizable',
    says: /read at revision 3 after a compaction to 5/,
    corrupt: (story) => {
      const response = { kind: 'range' as const, kvs: [], count: 0, revision: 11 };
      operation(story, 18).outcome = { status: 'ok', response };
    },
  },
  'a past revision said to be in the future': {
    checker: 'Linearizable',
    says: /refused as a future revision, though an earlier response already had revision 11/,
    corrupt: (story) => {
      Object.assign(operation(story, 18).request, { revision: 6 });
      operation(story, 18).outcome = { status: 'error', error: 'future-revision' };
    },
  },
  'compaction goes back': {
    checker: 'Linearizable',
    says: /compacted to 4 after it was compacted to 5/,
    more: [{ kind: 'compact', revision: 6 }],
    corrupt: (story) => Object.assign(operation(story, 21).request, { revision: 4 }),
  },
  'lease key survives the revocation': {
    checker: 'Linearizable',
    says: /should have changed something \(delete m/,
    more: [
      { kind: 'lease-grant', lease: '8', ttlSeconds: 100 },
      { kind: 'put', key: 'm', value: '1', lease: '8' },
      { kind: 'lease-revoke', lease: '8' },
    ],
    corrupt: (story) => {
      answer(story, 23).revision = 12;
      story.revisions.pop();
    },
  },
  'lease ends before its TTL is over': {
    checker: 'Linearizable',
    says: /ended lease 7 before its TTL was over/,
    corrupt: (story) => (operation(story, 9).outcome = { status: 'failed' }),
    ends: { unitsPerSecond: 10 },
  },
  'put with a lease that is revoked': {
    checker: 'Lease',
    says: /lease 7 was revoked before \(#9\)/,
    more: [put('m', '1')],
    corrupt: (story) => {
      Object.assign(operation(story, 21).request, { lease: '7' });
      events(story, 12)[0]!.kv.lease = '7';
      eventResponses(story, 1).at(-1)!.events[0]!.kv.lease = '7';
      eventResponses(story, 3).at(-1)!.events[0]!.kv.lease = '7';
    },
  },
  'keep-alive succeeds after a revocation (etcd 20271)': {
    checker: 'Lease',
    says: /lease 7 was revoked before/,
    corrupt: (story) => Object.assign(answer(story, 19), { ttlSeconds: 3 }),
  },
  'keep-alive says that a live lease is gone': {
    checker: 'Lease',
    says: /lease 8 is reported as gone, but existed during the whole call/,
    more: [
      { kind: 'lease-grant', lease: '8', ttlSeconds: 100 },
      { kind: 'lease-keep-alive', lease: '8' },
    ],
    corrupt: (story) => Object.assign(answer(story, 22), { ttlSeconds: 0 }),
    ends: { unitsPerSecond: 10 },
  },
  'a live lease is not found': {
    checker: 'Lease',
    says: /missing lease \(8\), which existed during the whole call/,
    more: [
      { kind: 'lease-grant', lease: '8', ttlSeconds: 100 },
      { kind: 'put', key: 'm', value: '1', lease: '8' },
    ],
    corrupt: (story) => {
      operation(story, 22).outcome = { status: 'error', error: 'lease-not-found' };
      story.revisions.pop();
      story.watches = [];
    },
    ends: { unitsPerSecond: 10 },
  },
  'a lease exists without a grant': {
    checker: 'Lease',
    says: /lease 9 exists, which nobody granted/,
    more: [{ kind: 'lease-grant', lease: '9', ttlSeconds: 1 }],
    corrupt: (story) => (operation(story, 21).outcome = { status: 'error', error: 'lease-exists' }),
  },
  'a put with ignore_value does not find an existing key (caught by the linearizability search)': {
    checker: 'Linearizable',
    says: /no order of the operations explains the answers.*should not be refused/s,
    more: [{ kind: 'range', key: 'a' }],
    corrupt: (story) => {
      operation(story, 21).request = { kind: 'put', key: 'a', value: '', ignoreValue: true };
      operation(story, 21).outcome = { status: 'error', error: 'key-not-found' };
    },
  },
  'serializable read of a value that was never written': {
    checker: 'Serializable',
    says: /wrong answer at revision 9: should have a=3/,
    corrupt: (story) => (answer<Range>(story, 12).kvs[0]!.value = 'x'),
  },
  'a member goes back in time': {
    checker: 'Serializable',
    says: /went back in time, from revision 9 to 7/,
    corrupt: (story) => (answer(story, 13).revision = 7),
  },
  'serializable read from the future': {
    checker: 'Serializable',
    says: /revision 10 was made by #15, called later/,
    corrupt: (story) => (answer(story, 13).revision = 10),
  },
  'a lock is granted to two clients': {
    checker: 'Exclusive',
    says: /m2 gave lock l to l\/2 at revision 13, but l\/1=.* is older/,
    more: [put('l/1', ''), put('l/2', '')],
    corrupt: () => {},
    ends: {
      locks: [
        { name: 'l', key: 'l/1', revision: 12, member: 'm1' },
        { name: 'l', key: 'l/2', revision: 13, member: 'm2' },
      ],
    },
  },
  'an election has two winners': {
    checker: 'Exclusive',
    says: /m2 gave lock l to l\/2 at revision 13, but l\/1=.* is older/,
    more: [put('l/1', ''), put('l/3', '')],
    corrupt: () => {},
    ends: {
      locks: [
        { name: 'l', key: 'l/0', created: 11, revision: 13, member: 'm1' },
        { name: 'l', key: 'l/2', created: 13, revision: 13, member: 'm2' },
      ],
    },
  },
  'a lock is granted although its key does not exist': {
    checker: 'Exclusive',
    says: /m1 gave lock l to l\/1 at revision 3, but its key does not exist/,
    corrupt: () => {},
    ends: { locks: [{ name: 'l', key: 'l/1', revision: 3, member: 'm1' }] },
  },
  'members differ': {
    checker: 'Converged',
    says: /differ at the same revision: m1: revision 11, hash aa; m2: revision 11, hash bb/,
    corrupt: () => {},
    ends: { members: [member('m1', 11, 'aa'), member('m2', 11, 'bb'), member('m3', 11, 'aa')] },
  },
  'a member never catches up': {
    checker: 'Converged',
    says: /did not reach the same revision: m1.* m3: revision 9/,
    corrupt: () => {},
    ends: { members: [member('m1', 11, 'aa'), member('m3', 9, 'cc')] },
  },
  'no write is answered after the faults have ended': {
    checker: 'Live',
    says: /no write was answered between the end of the faults \(155\) and 255/,
    corrupt: () => {},
    options: { liveness: { recoveryMax: 100 } },
    ends: { faultsEndedAt: 155, endedAt: 1000 },
  },
  'history with a gap': {
    checker: 'History',
    says: /revision 5 comes after revision 3/,
    corrupt: (story) => story.revisions.splice(2, 1),
  },
  'history with an impossible version': {
    checker: 'History',
    says: /revision 4: is a=3 .*version 7\) after a=1/,
    corrupt: (story) => (events(story, 4)[0]!.kv.version = 7),
  },
};

const watchCases: Readonly<Record<string, Case>> = {
  'a key outside of the range': {
    checker: 'Filter',
    says: /that the watch did not request: put a=1/,
    corrupt: (story) => Object.assign(story.watches[0]!.request, { key: 'b' }),
  },
  'a put event on a watch that filters out puts': {
    checker: 'Filter',
    says: /that the watch did not request: put c=5/,
    corrupt: (story) => eventResponses(story, 2)[1]!.events.push(events(story, 8)[0]!),
  },
  'reordered events': {
    checker: 'Ordered',
    says: /put b at 3 came after put a at 4/,
    corrupt: (story) =>
      story.watches[0]!.responses.splice(2, 2, eventResponses(story, 1)[2]!, eventResponses(story, 1)[1]!),
  },
  'reordered events of one transaction': {
    checker: 'Ordered',
    says: /put p at 9 came after put q at 9/,
    corrupt: (story) => eventResponses(story, 1)[7]!.events.reverse(),
  },
  'progress beyond the last revision': {
    checker: 'Bookmarkable',
    says: /progress at revision 12, which never existed/,
    corrupt: (story) => (story.watches[0]!.responses.at(-1)!.revision = 12),
  },
  'an event twice': {
    checker: 'Unique',
    says: /came twice: put b=2 at 3/,
    corrupt: (story) => story.watches[0]!.responses.splice(3, 0, eventResponses(story, 1)[1]!),
  },
  'a transaction split across responses': {
    checker: 'Atomic',
    says: /revision 9 came in more than one response/,
    corrupt: (story) => {
      const whole = eventResponses(story, 1)[7]!;
      const place = story.watches[0]!.responses.indexOf(whole);
      const [first, second] = whole.events;
      story.watches[0]!.responses.splice(place, 1, { ...whole, events: [first!] }, { ...whole, events: [second!] });
    },
  },
  'half of a transaction': {
    checker: 'Reliable',
    says: /left out: put q=6 at 9/,
    corrupt: (story) => eventResponses(story, 1)[7]!.events.pop(),
  },
  'progress ahead of events (etcd 15220)': {
    checker: 'Bookmarkable',
    says: /progress at revision 4 came before put a at 4/,
    corrupt: (story) => story.watches[0]!.responses.splice(3, 0, { time: 35, kind: 'progress', revision: 4 }),
  },
  'event after progress': {
    checker: 'Bookmarkable',
    says: /put a at 4 came after revision 4 had been announced as complete/,
    corrupt: (story) => story.watches[0]!.responses.splice(3, 0, { time: 35, kind: 'progress', revision: 4 }),
  },
  'progress goes back': {
    checker: 'Bookmarkable',
    says: /progress went back from revision 11 to 9/,
    corrupt: (story) => story.watches[0]!.responses.push({ time: 1001, kind: 'progress', revision: 9 }),
  },
  'progress at a lower revision than an earlier event': {
    checker: 'Bookmarkable',
    says: /progress at revision 2 after an event of revision 3/,
    corrupt: (story) => story.watches[0]!.responses.splice(3, 0, { time: 35, kind: 'progress', revision: 2 }),
  },
  'response header with a lower revision than its events': {
    checker: 'Bookmarkable',
    says: /put a at 4 came in a response of revision 3/,
    corrupt: (story) => (eventResponses(story, 1)[2]!.revision = 3),
  },
  'old events on a watch that starts at a future revision (etcd 20221)': {
    checker: 'Resumable',
    says: /put a at 2 came on a watch that starts at revision 100/,
    corrupt: (story) => Object.assign(story.watches[0]!.request, { startRevision: 100 }),
  },
  'first event left out': {
    checker: 'Resumable',
    says: /from revision 2 began with put b at 3 and left out put a at 2/,
    corrupt: (story) => story.watches[0]!.responses.splice(1, 1),
  },
  'delete at the compaction revision left out (etcd 19179)': {
    checker: 'Resumable',
    says: /from revision 5 began with delete l at 7 and left out delete b at 5/,
    corrupt: (story) => story.watches[1]!.responses.splice(1, 1),
  },
  'events lost between a watch and its resumption': {
    checker: 'Resumable',
    says: /resumes from revision 7, but watch 4 reached only 5: put l=4 at 6 is lost/,
    corrupt: (story) => {
      Object.assign(story.watches[2]!.request, { startRevision: 7 });
      story.watches[2]!.responses.splice(1, 1);
    },
  },
  'creation reported as an update': {
    checker: 'IsCreate',
    says: /put b=2 at 3 has a wrong version .*version 2\) follows nothing/,
    corrupt: (story) => Object.assign(eventResponses(story, 1)[1]!.events[0]!.kv, { createRevision: 2, version: 2 }),
  },
  'update reported as a creation': {
    checker: 'IsCreate',
    says: /put a=3 at 4 has a wrong version .* follows a=1/,
    corrupt: (story) => Object.assign(eventResponses(story, 1)[2]!.events[0]!.kv, { createRevision: 4, version: 1 }),
  },
  'event left out': {
    checker: 'Reliable',
    says: /left out: put a=3 at 4/,
    corrupt: (story) => story.watches[0]!.responses.splice(3, 1),
  },
  'previous value wrong': {
    checker: 'PrevKV',
    says: /put a=3 at 4 came with the previous value a=old .*instead of a=1/,
    corrupt: (story) => (eventResponses(story, 1)[2]!.events[0]!.prevKv!.value = 'old'),
  },
  'previous value missing': {
    checker: 'PrevKV',
    says: /put c=7 at 10 came without its previous value c=5/,
    corrupt: (story) => delete eventResponses(story, 1)[8]!.events[0]!.prevKv,
  },
  'previous value for a key that did not exist': {
    checker: 'PrevKV',
    says: /put b=2 at 3 came with the previous value b=2 .*instead of nothing/,
    corrupt: (story) =>
      (eventResponses(story, 1)[1]!.events[0]!.prevKv = { ...eventResponses(story, 1)[1]!.events[0]!.kv }),
  },
  'value that was never written': {
    checker: 'Genuine',
    says: /put of b=x .* never happened; it was a put of b=2/,
    corrupt: (story) => (eventResponses(story, 1)[1]!.events[0]!.kv.value = 'x'),
  },
  'put reported as a delete': {
    checker: 'Genuine',
    says: /delete of .*b.* never happened; it was a put/,
    corrupt: (story) => (eventResponses(story, 1)[1]!.events[0]!.type = 'delete'),
  },
  'event of a revision that never existed': {
    checker: 'Genuine',
    says: /event of revision 12, which never existed: put e=9/,
    more: [put('e', '9')],
    corrupt: (story) => {
      story.revisions.pop();
      story.operations.pop();
    },
  },
  'event before its write was requested': {
    checker: 'Genuine',
    says: /put b=2 at 3 came at time 12, before its write \(#2\) was requested at time 20/,
    corrupt: (story) => (eventResponses(story, 1)[1]!.time = 12),
  },
  'watch cancelled for a compaction that removed none of its events': {
    checker: 'CompactCancel',
    says: /cancelled for a compaction to 5, though it needs only revisions from 12 on/,
    corrupt: (story) =>
      story.watches[0]!.responses.push({ time: 1001, kind: 'canceled', revision: 11, compactRevision: 5 }),
  },
  'watch cancelled for a compaction that never happened': {
    checker: 'CompactCancel',
    says: /cancelled for a compaction to 50; there was none beyond 5/,
    corrupt: (story) =>
      story.watches[0]!.responses.push({ time: 1001, kind: 'canceled', revision: 11, compactRevision: 50 }),
  },
};

for (const [subject, cases] of Object.entries({ operations: operationCases, watches: watchCases })) {
  void t.test(`each of ${Object.keys(cases).length} injected violations in ${subject} is reported`, (t) => {
    for (const [name, { checker, says, more, corrupt, options, ends }] of Object.entries(cases)) {
      const good = buildStory(more);
      t.strictSame(
        checkHistory({ ...good, unitsPerSecond: 10 }).violations,
        [],
        `${name}: the uncorrupted history has no violation`,
      );
      const story = buildStory(more);
      corrupt(story);
      const { violations } = checkHistory({ ...story, ...ends }, options);
      const found = violations.some((violation) => violation.checker === checker && says.test(violation.text));
      if (!found) t.strictSame(violations, { checker, says: String(says) }, name);
      else t.pass(name);
    }
    t.end();
  });
}

void t.test('the keys of a lease may be deleted at any time after the lease has expired', (t) => {
  const story = buildStory();
  Object.assign(operation(story, 7).request, { ttlSeconds: 1 });
  Object.assign(answer(story, 7), { ttlSeconds: 1 });
  operation(story, 9).outcome = { status: 'failed' };
  t.strictSame(checkHistory({ ...story, unitsPerSecond: 10 }).violations, []);
  t.end();
});

void t.test(
  'with compactedByOthers, unrecorded compactions explain refusals, missing previous values and cancellations',
  (t) => {
    const story = buildStory();
    Object.assign(operation(story, 18).request, { revision: 6 });
    delete eventResponses(story, 1)[8]!.events[0]!.prevKv;
    story.watches[1]!.responses.push({ time: 1001, kind: 'canceled', revision: 11, compactRevision: 50 });
    const checkers = checkHistory({ ...story, unitsPerSecond: 10 }).violations.map(({ checker }) => checker);
    t.strictSame(checkers.sort(), ['CompactCancel', 'Linearizable', 'PrevKV']);
    t.strictSame(checkHistory({ ...story, unitsPerSecond: 10, compactedByOthers: true }).violations, []);
    t.end();
  },
);

void t.test('a lagging member may refuse a serializable read of a revision that it has not reached', (t) => {
  const story = buildStory();
  operation(story, 12).request = { kind: 'range', key: 'a', revision: 9, serializable: true };
  operation(story, 12).outcome = { status: 'error', error: 'future-revision' };
  t.strictSame(checkHistory({ ...story, unitsPerSecond: 10 }).violations, []);
  t.end();
});

void t.test('a keep-alive postpones the expiry, even if the revisions do not name the leases that end', async (t) => {
  const story = buildStory();
  Object.assign(operation(story, 7).request, { ttlSeconds: 1 });
  const violationsAfter = (call: number): string[] => {
    Object.assign(operation(story, 9), {
      call,
      request: { kind: 'lease-keep-alive', lease: '7' },
      outcome: { status: 'ok', response: { kind: 'lease-keep-alive', ttlSeconds: 1, revision: 6 } },
    });
    return checkHistory({ ...story, unitsPerSecond: 10 }).violations.map(({ text }) => text);
  };
  t.strictSame(violationsAfter(82), []);
  t.match(violationsAfter(83), [/ended lease 7 before its TTL was over/]);
});
