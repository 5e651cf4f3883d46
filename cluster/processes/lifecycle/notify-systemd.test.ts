import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { silentLog } from '../../../base/log.ts';
import { notifyReady } from './notify-systemd.ts';

const sockets = await import('node-unix-socket').catch(() => undefined);
const skip = sockets === undefined && 'no build of node-unix-socket for this platform';

void t.test('notifyReady sends READY=1 once, and child processes do not inherit the socket', { skip }, async (t) => {
  if (sockets === undefined) return;
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-notify-'));
  const path = join(folder, 'notify');
  const systemd = new sockets.DgramSocket();
  systemd.bind(path);
  t.teardown(() => {
    systemd.close();
    rmSync(folder, { recursive: true, force: true });
  });
  const heard: string[] = [];
  const first = new Promise<void>((resolve) => {
    systemd.on('data', (data: Buffer) => {
      heard.push(String(data));
      resolve();
    });
  });
  process.env['NOTIFY_SOCKET'] = path;
  await notifyReady(silentLog);
  await first;
  await notifyReady(silentLog);
  t.strictSame(heard, ['READY=1']);
  t.equal(process.env['NOTIFY_SOCKET'], undefined);
});
