import { systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { messageOf } from '../../base/message-of.ts';
import type { Layout } from '../state/layout/layout.ts';
import { logBytesMax, logFileOf } from '../processes/processes.ts';
import type { Part } from '../processes/lifecycle/process-life.ts';
import { setLogAside } from './set-log-aside.ts';

const logCheckMs = 10_000;

/** Rotates the log file of a running component when it gets too large. */
export function startLogRotation(layout: Layout, component: string, log: Log): Part {
  let checked = Promise.resolve();
  const check = (): Promise<void> =>
    setLogAside(logFileOf(layout, component), logBytesMax).catch((error: unknown) =>
      log.warn({ error: messageOf(error) }, 'could not rotate the log file'),
    );
  const cancel = systemClock.every(logCheckMs, () => void (checked = checked.then(check)));
  return { name: 'log rotation', stop: () => Promise.resolve(cancel()) };
}
