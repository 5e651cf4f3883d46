import { existsSync } from 'node:fs';
import t from 'tap';
// @ts-expect-error the build's scripts have no types
import { linuxOnly, longUnits, quickEndToEnd, suiteOf, waitingTests } from './test-suites.mjs';

void t.test('suiteOf puts new end-to-end tests in the long suite, and new unit tests in quick', async (t) => {
  const suites = {
    'e2e/cli/up.test.ts': 'quick',
    'e2e/cli/upgrade.test.ts': 'long',
    'bench/new.e2e.test.ts': 'long',
    'e2e/cli/up.peers.test.ts': 'peers',
    'e2e/cluster/scale.slow.test.ts': 'slow',
    'raft/core/new.test.ts': 'quick',
    'sim/run/new.test.ts': 'long',
  };
  for (const [file, suite] of Object.entries(suites)) t.equal(suiteOf(file), suite, file);
});

void t.test('the lists of tests name only files and folders that exist', async (t) => {
  const entries = [...quickEndToEnd, ...longUnits, ...waitingTests, ...linuxOnly] as string[];
  t.strictSame(
    entries.filter((entry) => !existsSync(entry.endsWith('/') ? entry : `${entry}.test.ts`)),
    [],
  );
});
