import t, { type Test } from 'tap';
import { untilAborted } from '../../../base/abort.ts';
import { ApiError } from '../../../client/types.ts';
import { ClusterRecord } from '../../../diagnosis/record/cluster-record.ts';
import { eventually } from '../../../testing/eventually.ts';
import { RecordFeed } from './feed-record.ts';

const kind = { id: 'pods', kind: 'Pod', group: '', version: 'v1', isNamespaced: true, verbs: ['list', 'watch'] };
const pod = (uid: string, version: number) => ({
  metadata: { name: 'db-0', namespace: 'default', uid, resourceVersion: String(version) },
});

/** Plays the lists in order, and the events as the first watch. `wanted` are the uids that must be left. */
async function play(
  test: Test,
  lists: (object[] | Error)[],
  events: (object | Error)[],
  wanted: string,
  kinds = async () => [kind],
) {
  const resource = {
    async list() {
      const items = lists.shift() ?? [];
      if (items instanceof Error) throw items;
      return { items, metadata: { resourceVersion: '10' } };
    },
    async *watch({ signal }: { signal: AbortSignal }) {
      for (const event of events.splice(0)) {
        if (event instanceof Error) throw event;
        yield event;
      }
      isOver = lists.length === 0;
      await untilAborted(signal);
    },
  };
  let isOver = false;
  const client = { resource: () => resource, request: () => Promise.reject(new Error('not served')) };
  const api = { kinds, ref: async () => kind, client };
  const record = new ClusterRecord();
  const abort = new AbortController();
  const running = new RecordFeed(api as never, record, 'default', async () => {}).run(abort.signal);
  test.teardown(() => (abort.abort(), running));
  await eventually('all is played', () => isOver);
  const live = [...record.objects.values()].filter(({ isDeleted }) => !isDeleted);
  test.equal(live.map(({ link }) => link.uid).join(), wanted);
}

void t.test('a list after an expired watch removes an object whose name another one has taken', (t) =>
  play(t, [[pod('old', 1)], [pod('new', 9)]], [new ApiError(410, 'Expired', 'too old')], 'new'),
);

void t.test('an object that a restore brings back is no longer deleted', (t) =>
  play(
    t,
    [[pod('a', 1)]],
    ['DELETED', 'ADDED'].map((type, i) => ({ type, object: pod('a', 11 + i) })),
    'a',
  ),
);

void t.test('a first list that is throttled is tried again', (t) =>
  play(
    t,
    [new ApiError(429, 'TooManyRequests', 'later'), new ApiError(401, 'Unauthorized', 'no'), [pod('a', 1)]],
    [],
    'a',
  ),
);

void t.test('refused pods are tried again without the other kinds, which follow once pods are allowed', async (t) => {
  const kinds = t.captureFn(async () => [{ ...kind, isNamespaced: false }]);
  const refusal = new ApiError(403, 'Forbidden', 'no');
  await play(t, [refusal, refusal, [pod('a', 1)]], [], 'a', kinds);
  t.equal(kinds.calls.length, 1);
  await eventually('discovery has run again', () => kinds.calls.length > 1);
});

void t.test('a list of CRDs after an expired watch makes the feed look for new kinds', async (t) => {
  const kinds = t.captureFn(async () => [{ ...kind, id: 'customresourcedefinitions.apiextensions.k8s.io' }]);
  await play(t, [[], [pod('a', 9)]], [new ApiError(410, 'Expired', 'too old')], 'a', kinds);
  await eventually('discovery has run again', () => kinds.calls.length > 1);
});

void t.test('a feed that is stopped during discovery starts no watch', async (t) => {
  const abort = new AbortController();
  const kinds = async () => (abort.abort(), [{ ...kind, id: 'nodes' }]);
  const ref = t.captureFn(() => Promise.reject(new ApiError(404, 'NotFound', 'no')));
  const api = { kinds, ref, client: { request: () => Promise.reject(new Error('not served')) } };
  await new RecordFeed(api as never, new ClusterRecord(), 'default', async () => {}).run(abort.signal);
  t.equal(ref.calls.length, 0);
});
