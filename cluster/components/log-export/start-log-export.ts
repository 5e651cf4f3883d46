import { dirname, join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { systemClock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Layout } from '../../state/layout/layout.ts';
import type { Part } from '../../processes/lifecycle/process-life.ts';
import { ownProgram } from '../../../base/own-program.ts';
import { shownUrl } from '../../../base/http/shown-url.ts';
import { exportSettingsOf } from './export-settings.ts';

const restartMs = 10_000;
const stopMs = 3000;

/**
 * Sends the cluster's logs to a collector, if one is configured.
 * The export runs in a worker thread, so that it does not delay the connections that this process serves.
 */
export function startLogExport(layout: Layout, log: Log): Part[] {
  try {
    const settings = exportSettingsOf(layout.config.otlp, process.env);
    if (settings === undefined) return [];
    log.info({ url: shownUrl(settings.url), logs: settings.kinds }, 'sending logs by OTLP');
  } catch (error) {
    log.error({ error: messageOf(error) }, 'the logs of the cluster are not sent');
    return [];
  }
  const file = join(dirname(ownProgram().file), '..', 'dist', 'log-export.cjs');
  let isStopped = false;
  let thread: Worker;
  let ended: Promise<unknown>;
  const start = (): void => {
    thread = new Worker(file, { workerData: layout.dataDir });
    ended = new Promise((resolve) => thread.once('exit', resolve));
    thread.once('error', (error: Error) => log.error({ error: error.stack }, 'the log export failed; restarting it'));
    thread.once('exit', () => {
      if (!isStopped) systemClock.after(restartMs, () => isStopped || start());
    });
  };
  start();
  const stop = async (): Promise<void> => {
    isStopped = true;
    thread.postMessage('stop', []);
    const cancel = systemClock.after(stopMs, () => void thread.terminate());
    await ended;
    cancel();
  };
  return [{ name: 'log export', stop }];
}
