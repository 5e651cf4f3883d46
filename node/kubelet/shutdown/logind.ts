/** Holds an inhibitor lock: after systemd-logind announces a shutdown, it waits until the lock is released. */
import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { objectIn } from '../../../base/json-object.ts';
import type { Log } from '../../../base/log.ts';
import { spawn } from '../../../base/system/spawn.ts';
import type { NodeShutdown } from './node-shutdown.ts';

export interface ShutdownWatch {
  stop(): void;
}

const match = "type='signal',interface='org.freedesktop.login1.Manager',member='PrepareForShutdown'";

/** Parses a line of `busctl --json=short monitor`: true if a shutdown begins, and false if it is cancelled. */
function shutdownSignalIn(line: string): boolean | undefined {
  const { member, payload } = (objectIn(line) ?? {}) as { member?: string; payload?: { data?: unknown[] } };
  return member === 'PrepareForShutdown' ? payload?.data?.[0] === true : undefined;
}

/** Starts one of systemd's programs, and warns if it fails to start or ends by itself. */
function start(program: string, args: readonly string[], log: Log): ChildProcess {
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  let error = '';
  child.on('error', ({ message }) => (error = message));
  child.stderr?.on('data', (chunk: Buffer) => (error = chunk.toString().trim()));
  child.on('close', () => {
    if (!child.killed)
      log.warn({ program, error }, 'cannot reach systemd-logind; pods will not stop gracefully at shutdown');
  });
  return child;
}

/** Tells `shutdown` when the machine's shutdown begins or is cancelled. The machine waits until `begin` resolves. */
export function watchShutdown(shutdown: Pick<NodeShutdown, 'begin' | 'cancel'>, log: Log): ShutdownWatch {
  const why = 'Kubelet needs time to handle node shutdown';
  const lockArgs = ['--what=shutdown', '--mode=delay', '--who=kubelet', `--why=${why}`, 'sleep', 'infinity'];
  let lock = start('systemd-inhibit', lockArgs, log);
  const monitor = start('busctl', ['--system', '--json=short', `--match=${match}`, 'monitor'], log);
  let isStopped = false;
  // one signal at a time, so a cancellation takes effect after the pods have ended
  const follow = async (lines: AsyncIterable<string>): Promise<void> => {
    for await (const line of lines) {
      const begins = shutdownSignalIn(line);
      if (begins === undefined || isStopped) continue;
      if (begins) await shutdown.begin().finally(() => lock.kill());
      else {
        shutdown.cancel();
        lock.kill();
        lock = start('systemd-inhibit', lockArgs, log);
      }
    }
  };
  if (monitor.stdout) void follow(createInterface({ input: monitor.stdout }));
  return {
    stop() {
      isStopped = true;
      lock.kill();
      monitor.kill();
    },
  };
}
