/** A thread that runs the controllers or the scheduler while its replica holds their Lease: see lead-in-thread.ts. */
import { parentPort, workerData } from 'node:worker_threads';
import { advanceWallClock } from '../../../base/clock.ts';
import { createLog } from '../../../base/log.ts';
import { ClientMetrics } from '../../../client/client-metrics.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { KubeClient } from '../../../client/types.ts';
import type { Cloud } from '../../../controllers/cloud/cloud-controllers.ts';
import { controllerFactories, runControllers } from '../../../controllers/manager/controller-manager.ts';
import { QueueMetrics } from '../../../controllers/metrics/queue-metrics.ts';
import { SchedulerMetrics } from '../../../controllers/metrics/scheduler-metrics.ts';
import { readSchedulerConfiguration } from '../../../controllers/scheduler/configuration/scheduler-configuration.ts';
import { runScheduler } from '../../../controllers/scheduler/scheduler.ts';
import type { SchedulingOptions } from '../../../controllers/scheduler/scheduler.ts';
import { tlsFromFiles } from '../../../wire/grpc/tls-files.ts';
import { installClockFault, applyClockShift } from '../../processes/faults/clock-fault.ts';
import { startTaskCloud } from './task-cloud.ts';
import type { ControlLoopTask, ThreadMessage, ThreadMetrics } from './task.ts';

/** Starts the cloud provider. A failure is only logged, so that the other controllers still run. */
async function cloudOf(task: ControlLoopTask, client: KubeClient, log: Log): Promise<Cloud | undefined> {
  if (task.cloud === undefined) return undefined;
  try {
    return await startTaskCloud(task.cloud, client, log);
  } catch (error) {
    log.error(
      { error: messageOf(error) },
      'the cloud provider failed to start, so load balancers and cloud nodes stay pending',
    );
    return undefined;
  }
}

const requests = new ClientMetrics();
const queues = new QueueMetrics();
const decisions = new SchedulerMetrics();

async function runWithCloud(task: ControlLoopTask, client: KubeClient, log: Log, signal: AbortSignal): Promise<void> {
  const { settings, controllers } = task;
  const cloud = await cloudOf(task, client, log);
  const factories = { ...controllerFactories, ...cloud?.factories };
  try {
    const chosen = { ...(settings && { settings }), ...(controllers && { controllers }) };
    await runControllers({ client, log, factories, queueMetrics: queues, ...chosen }, signal);
  } finally {
    await cloud?.stop();
  }
}

function schedulingOf({ schedulerName, schedulerFile }: ControlLoopTask): Partial<SchedulingOptions> {
  if (schedulerFile) return readSchedulerConfiguration(schedulerFile.text, schedulerFile.folder).scheduling;
  return schedulerName ? { schedulerName } : {};
}

async function run(task: ControlLoopTask, signal: AbortSignal): Promise<void> {
  const { loop, component, servers, certificate, userAgent } = task;
  const log = createLog(component).child({ part: loop });
  const client = createKubeClient({ servers, ...(await tlsFromFiles(certificate, log)), userAgent, metrics: requests });
  try {
    if (loop === 'scheduler') {
      await runScheduler({ client, log, metrics: decisions, ...schedulingOf(task) }, signal);
    } else await runWithCloud(task, client, log, signal);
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
