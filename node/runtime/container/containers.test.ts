import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { containerState } from '../../cri/types.ts';
import { Containers } from './containers.ts';

void t.test('a container does not count as running if its start cannot be recorded', async (t) => {
  const folder = t.testdir();
  const parts = { folder, clock: systemClock, sandboxes: { records: new Map() }, commands: { remove: async () => {} } };
  const containers = await Containers.open(parts as never);
  writeFileSync(join(folder, 'a'), 'a file in place of the folder');
  const record = { id: 'a', state: containerState.created, config: { logPath: '' } };
  await t.rejects(containers.start(record as never), { code: 'ENOTDIR' });
  t.hasStrict(record, { state: containerState.exited, reason: 'StartError' });
});
