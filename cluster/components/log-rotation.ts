import { closeSync } from 'node:fs';
import { systemClock } from '../../base/clock.ts';
import { openLogFile } from '../../base/files/reopen-deleted.ts';
import type { Log } from '../../base/log.ts';
import { messageOf } from '../../base/message-of.ts';
import type { Layout } from '../state/layout/layout.ts';
import { logBytesMax, logFileOf } from '../processes/processes.ts';
import type { Part } from '../processes/lifecycle/process-life.ts';
import { setLogAside } from './set-log-aside.ts';

const logCheckMs = 10_000;

/** Rotates the log file of a running component when it gets too large, and creates it again if it is deleted. */
export function startLogRotation(layout: Layout, component: string, log: Log): Part {
  let checked = Promise.resolve();
  const path = logFileOf(layout, component);
  const check = async (): Promise<void> => {
    try {
      closeSync(openLogFile(path)); // a quiet component would otherwise have no log until its next line
      await setLogAside(path, logBytesMax);
    } catch (error) {
      log.warn({ error: messageOf(error) }, 'could not rotate the log file');
    }
  };
  const cancel = systemClock.every(logCheckMs, () => void (checked = checked.then(check)));
  return { name: 'log rotation', stop: () => Promise.resolve(cancel()) };
}
