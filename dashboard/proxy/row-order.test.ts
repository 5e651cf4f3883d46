import t from 'tap';
import type { TableRow } from '../model/tables.ts';
import { arrangeRows, isSelector } from './row-order.ts';

const row = (namespace: string, name: string, ...cells: (string | number)[]): TableRow => ({
  uid: `${namespace}/${name}`,
  namespace,
  name,
  cells: [name, ...cells],
});
const rows = [row('b', 'web-10', 'Running', 3), row('b', 'web-9', 'Pending', 12), row('a', 'api', 'Running', 0)];
const namesOf = (order: Parameters<typeof arrangeRows>[1]): string[] =>
  arrangeRows(rows, order).map(({ name }) => name);

void t.test('arrangeRows sorts and filters', (t) => {
  t.strictSame(namesOf({ filter: '' }), ['api', 'web-9', 'web-10'], 'by namespace and name, numbers in numeric order');
  t.strictSame(namesOf({ filter: '', sortBy: 2, isDescending: true }), ['web-9', 'web-10', 'api']);
  t.strictSame(namesOf({ filter: '', sortBy: -1, isDescending: true }), ['web-9', 'web-10', 'api'], 'by namespace');
  t.strictSame(namesOf({ filter: 'RUNNING web' }), ['web-10'], 'each word must match some column');
  t.strictSame(namesOf({ filter: 'a ' }), ['api'], 'a trailing space is ignored');
  t.end();
});

void t.test('isSelector distinguishes label selectors from search words', (t) => {
  for (const text of ['app=web', 'app!=web', '!beta', 'tier in (a, b)', 'tier notin (a)', 'a=b,c=d'])
    t.ok(isSelector(text), text);
  for (const text of ['', 'web', 'web 9', 'in progress']) t.notOk(isSelector(text), text);
  t.end();
});

void t.test('arrangeRows sorts durations and sizes by their value', async (t) => {
  for (const sorted of [
    ['45s', '119s', '2m5s', '59m', '3h', '2d1h', '400d', '2y', '2y5d'],
    ['900Ki', '500Mi', '1G', '1Gi', '1.25Gi', '1536Mi', '2000000000', '1Ti'],
  ]) {
    const arranged = arrangeRows(
      sorted.toReversed().map((cell) => row('a', 'x', cell)),
      { filter: '', sortBy: 1 },
    );
    t.strictSame(
      arranged.map(({ cells }) => cells[1]),
      sorted,
    );
  }
});

void t.test('arrangeRows does not search the times that the page shows as ages', async (t) => {
  const at = '2026-01-02T12:00:00Z';
  const columns = [
    { name: 'Name', type: 'text' },
    { name: 'Restarts', type: 'text' },
    { name: 'Age', type: 'time' },
  ] as const;
  const pods = ['web-1', 'web-2'].map((name) => row('a', name, `3 (${at} ago)`, at));
  t.strictSame(arrangeRows(pods, { filter: 'web 2' }, columns), [pods[1]]);
});
