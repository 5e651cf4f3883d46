import { join } from 'node:path';
import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { defaultSettings } from '../configuration/fields.ts';
import { LogRotation, type LogRotationOptions } from './log-rotation.ts';

void t.test('log rotation asks the runtime to reopen only the log whose file was deleted', async (t) => {
  const folder = t.testdir({ 'kept.log': 'a line\n' });
  const reopened: string[] = [];
  const call = async (method: string, { containerId }: { containerId: string }) => {
    if (method === 'ReopenContainerLog') reopened.push(containerId);
    return { containers: [{ id: 'kept' }, { id: 'deleted' }], status: { logPath: join(folder, `${containerId}.log`) } };
  };
  const cri = { call } as unknown as LogRotationOptions['cri'];
  await new LogRotation({
    cri,
    clock: systemClock,
    log: silentLog,
    settings: defaultSettings,
    isSimulated: () => false,
  }).rotateAll();
  t.strictSame(reopened, ['deleted']);
});
