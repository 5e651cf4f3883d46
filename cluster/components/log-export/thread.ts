/** Sends the cluster's logs to an OpenTelemetry Collector, in a thread of the balancer: see start-log-export.ts. */
import { join } from 'node:path';
import { parentPort, workerData } from 'node:worker_threads';
import { maybeReadJson } from '../../../base/files/read-json.ts';
import { systemClock } from '../../../base/clock.ts';
import { createLog, setStderrPath } from '../../../base/log.ts';
import { systemRandom } from '../../../base/random.ts';
import { writeWholeSync } from '../../../base/files/write-whole.ts';
import { createKubeClient } from '../../../client/kube-client.ts';
import { logFileOf } from '../../processes/processes.ts';
import { loadState } from '../../state/layout/state.ts';
import { renewedPair } from '../../state/pki/renewed-pair.ts';
import { Collector } from './collector.ts';
import { EventFeed } from './event-feed.ts';
import { exportSettingsOf } from './export-settings.ts';
import { LogFinder } from './find-logs.ts';
import { LogExporter, type Progress } from './log-exporter.ts';
import { PodFacts } from './pod-facts.ts';

async function run(dataDir: string, signal: AbortSignal): Promise<void> {
  const layout = loadState(dataDir);
  const settings = exportSettingsOf(layout.config.otlp, process.env);
  if (settings === undefined) return;
  setStderrPath(logFileOf(layout, 'front'));
  const log = createLog('front').child({ part: 'log export' });
  const client = createKubeClient({
    servers: [layout.balancerUrl],
    ...(await renewedPair(layout, 'admin', log, 'ca')),
    userAgent: 'kuorum-log-export',
  });
  const file = join(layout.logDir, 'exported.json');
  const progress = (maybeReadJson(file) ?? { logs: {}, events: 0 }) as Progress; // missing at the first start
  const collector = new Collector(settings, systemClock, systemRandom);
  const events = settings.kinds.includes('events') ? new EventFeed(client, progress.events, systemClock) : undefined;
  const following = events?.run(signal);
  const exporter = new LogExporter({
    finder: new LogFinder(layout, settings.kinds),
    facts: new PodFacts(client, systemClock),
    events,
    collector,
    attributes: { 'k8s.cluster.name': layout.config.name, ...settings.attributes },
    progress,
    save: (next) => writeWholeSync(file, JSON.stringify(next)),
    log,
    clock: systemClock,
  });
  await exporter.run(signal);
  await following;
  collector.close();
  await client.close();
}

const abort = new AbortController();
parentPort?.on('message', () => abort.abort(new Error('the balancer stops')));
void run(workerData as string, abort.signal).then(() => process.exit());
