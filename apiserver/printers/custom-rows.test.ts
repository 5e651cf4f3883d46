import t from 'tap';
import type { ResourceInfo } from '../../api/schema/resources.ts';
import { customRows } from './custom-rows.ts';

void t.test('a date column shows an age only for RFC 3339 times', (t) => {
  const columns = [{ name: 'Name' }, { name: 'At', type: 'date', jsonPath: '.at' }];
  const rows = customRows({ columns } as unknown as ResourceInfo);
  const nowMs = Date.parse('2026-01-01T01:00:00Z');
  const shown = { '2026-01-01T00:58:00Z': '2m', '2024-01-02': '<invalid>', 'step 1': '<invalid>', '': '<unknown>' };
  for (const [at, cell] of Object.entries(shown))
    t.equal(rows.cells({ metadata: { name: 'a' }, at }, nowMs)[1], cell, at);
  t.end();
});
