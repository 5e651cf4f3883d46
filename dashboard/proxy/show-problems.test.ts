import t from 'tap';
import { objectOf, recordOf } from '../../diagnosis/testing/problems-in.ts';
import { showProblems } from './show-problems.ts';

void t.test('showProblems counts the objects again when the user chooses a namespace', async (t) => {
  const record = recordOf([objectOf('v1/Secret', 'login')]);
  const feed = { knows: () => true, inNamespace: new Set() };
  const done = new AbortController();
  const counts: number[] = [];
  let choose = (): void => {};
  await showProblems(
    record,
    feed as never,
    undefined,
  )(
    { namespace: '', at: '' },
    {
      signal: done.signal,
      onMore: (listener) => (choose = () => listener({ namespace: 'empty', at: '' })),
      send: async ({ objects }) => (counts.push(objects) === 1 ? choose() : done.abort()),
    },
  );
  t.strictSame(counts, [1, 0]);
});
