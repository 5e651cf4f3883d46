import { spawn } from 'node:child_process';
import { closeSync, existsSync, openSync } from 'node:fs';
import t from 'tap';
import { sleep } from '../../../base/clock.ts';

const skip = !existsSync('/dev/full') && 'no /dev/full on this machine';

const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url).href);
const component = `
import { createLog } from ${urlOf('../../../base/log.ts')};
import { exitOnUncaughtError, runUntilSignal } from ${urlOf('./process-life.ts')};
const log = createLog('test');
exitOnUncaughtError(log);
log.info({}, 'a line that cannot be written');
process.on('message', () => {
  log.info({}, 'another');
  process.send('served');
});
process.send('ready');
await runUntilSignal([{ name: 'part', stop: async () => process.disconnect() }], log);`;

void t.test('a component whose log is on a full disk keeps serving and stops on a signal', { skip }, async (t) => {
  const fd = openSync('/dev/full', 'w');
  const options = { stdio: ['ignore', 'ignore', fd, 'ipc'] as ('ignore' | 'ipc' | number)[] };
  const child = spawn(process.execPath, ['--input-type=module', '-e', component], options);
  closeSync(fd);
  t.teardown(() => child.kill('SIGKILL'));
  const ended = new Promise((resolve) => child.once('exit', (code, signal) => resolve(signal ?? code)));
  const next = (): Promise<unknown> => Promise.race([new Promise((heard) => child.once('message', heard)), ended]);
  t.equal(await next(), 'ready');
  await sleep(200); // wait until the write of the first log line has failed
  child.send('go on');
  t.equal(await next(), 'served');
  child.kill('SIGTERM');
  t.equal(await ended, 0);
});
