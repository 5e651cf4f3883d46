import t from 'tap';
import { systemClock } from '../../base/clock.ts';
import { TableList } from './table-list.ts';

void t.test('TableList replaces the ages that the server printed with times', async (t) => {
  t.capture(systemClock, 'nowMs', () => Date.parse('2026-01-02T12:00:00Z'));
  for (const [name, type, printed, cell] of [
    ['Last Seen', 'string', '2m5s', '2026-01-02T11:57:55Z'],
    ['Last Schedule', 'string', '<none>', null],
    ['Synced', 'date', '1d', '2026-01-01T12:00:00Z'],
    ['Created At', 'date', '2020-01-01T00:00:00Z', '2020-01-01T00:00:00Z'],
    ['Restarts', 'string', '3 (5m ago)', '3 (2026-01-02T11:55:00Z ago)'],
    ['Age', 'integer', 42, 42],
    ['Duration', 'string', '5m', '5m'],
  ] as const) {
    const list = new TableList(() => {});
    list.page({ columnDefinitions: [{ name, type }], rows: [{ cells: [printed] }] });
    t.strictSame([...list.rows.values()][0]?.cells, [cell], name);
  }
});

void t.test('TableList takes the columns of a relist', async (t) => {
  const list = new TableList(() => {});
  for (const name of ['Mark', 'Result']) {
    list.begin();
    list.page({ columnDefinitions: [{ name, type: 'string' }], rows: [] });
    list.complete();
    t.equal(list.columns[0]?.name, name);
  }
});
