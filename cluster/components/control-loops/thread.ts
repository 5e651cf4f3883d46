/** A thread that runs the controllers or the scheduler while its replica holds their Lease: see lead-in-thread.ts. */
import { parentPort, workerData } from 'node:worker_threads';
import { advanceWallClock } from '../../../base/clock.ts';
import { createLog } from '../../../base/log.ts';
import { ClientMetrics } from '../../../client/client-metrics.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { QueueMetrics } from '../../../controllers/metrics/queue-metrics.ts';
import { SchedulerMetrics } from '../../../controllers/metrics/scheduler-metrics.ts';
import { readSchedulerConfiguration } from '../../../controllers/scheduler/configuration/scheduler-configuration.ts';
import { runScheduler, type SchedulingOptions } from '../../../controllers/scheduler/scheduler.ts';
import { tlsFromFiles } from '../../../wire/grpc/tls-files.ts';
import { installClockFault, applyClockShift } from '../../processes/faults/clock-fault.ts';
import { runWithCloud } from './task-cloud.ts';
import type { ControlLoopTask, ThreadMessage, ThreadMetrics } from './task.ts';

const requests = new ClientMetrics();
const queues = new QueueMetrics();
const decisions = new SchedulerMetrics();

function schedulingOf({ schedulerName, schedulerFile }: ControlLoopTask): Partial<SchedulingOptions> {
  if (schedulerFile) return readSchedulerConfiguration(schedulerFile.text, schedulerFile.folder).scheduling;
  return schedulerName ? { schedulerName } : {};
}

async function run(task: ControlLoopTask, signal: AbortSignal): Promise<void> {
  const { loop, component, servers, certificate, userAgent, settings, controllers } = task;
  const log = createLog(component).child({ part: loop });
  const client = createKubeClient({ servers, ...(await tlsFromFiles(certificate, log)), userAgent, metrics: requests });
  try {
    if (loop === 'scheduler') {
      await runScheduler({ client, log, metrics: decisions, ...schedulingOf(task) }, signal);
    } else {
      const chosen = { ...(settings && { settings }), ...(controllers && { controllers }) };
      await runWithCloud(task.cloud, { client, log, queueMetrics: queues, ...chosen }, signal);
    }
  } finally {
    await client.close();
  }
}

function metricsNow(): ThreadMetrics {
  const own = (workerData as ControlLoopTask).loop === 'scheduler' ? decisions : queues;
  return { metrics: own.text() + requests.text() };
}

const abort = new AbortController();
parentPort?.on('message', (message: ThreadMessage) => {
  if (typeof message === 'object') advanceWallClock(message.advanceMs);
  else if (message === 'clock') applyClockShift();
  else if (message === 'metrics') parentPort?.postMessage(metricsNow(), []);
  else abort.abort(new Error('no longer the leader'));
});
installClockFault();
advanceWallClock((workerData as ControlLoopTask).clockAheadMs ?? 0);
// an error ends the thread, and the replica releases the Lease
void run(workerData as ControlLoopTask, abort.signal).then(() => process.exit());
