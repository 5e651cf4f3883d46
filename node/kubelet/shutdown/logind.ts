/** Holds an inhibitor lock: after systemd-logind announces a shutdown, it waits until the lock is released. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Log } from '../../../base/log.ts';

export interface ShutdownWatch {
  stop(): void;
}

const match = "type='signal',interface='org.freedesktop.login1.Manager',member='PrepareForShutdown'";

/** True for a line of `busctl --json=short monitor` that announces a shutdown. */
export function isShutdownSignal(line: string): boolean {
  try {
    const { member, payload } = JSON.parse(line) as { member?: string; payload?: { data?: unknown[] } };
    return member === 'PrepareForShutdown' && payload?.data?.[0] === true;
  } catch {
    return false; // busctl also prints other lines
  }
}

/** Calls `act` when a shutdown begins, and delays the shutdown until `act` resolves. Warns if systemd is missing. */
export function watchShutdown(act: () => Promise<void>, log: Log): ShutdownWatch {
  const children: ChildProcess[] = [];
  const start = (program: string, args: readonly string[]): ChildProcess => {
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'ignore'] });
    child.on('error', () =>
      log.warn({ program }, 'cannot reach systemd-logind; pods will not stop gracefully at shutdown'),
    );
    children.push(child);
    return child;
  };
  const why = 'Kubelet needs time to handle node shutdown';
  const lock = start('systemd-inhibit', [
    '--what=shutdown',
    '--mode=delay',
    '--who=kubelet',
    `--why=${why}`,
    'sleep',
    'infinity',
  ]);
  const monitor = start('busctl', ['--system', '--json=short', `--match=${match}`, 'monitor']);
  if (monitor.stdout) {
    createInterface({ input: monitor.stdout }).on('line', (line) => {
      if (isShutdownSignal(line)) void act().finally(() => lock.kill());
    });
  }
  return { stop: () => children.forEach((child) => child.kill()) };
}
