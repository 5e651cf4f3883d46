import { existsSync, readdirSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { readPart } from '../../base/files/read-part.ts';
import { withTemporaryFolder } from '../../base/files/with-temporary-folder.ts';
import { notice } from '../../base/print.ts';
import { version } from '../../base/version.ts';
import { withAdminClient } from '../../cluster/cluster.ts';
import type { Layout } from '../../cluster/files.ts';
import { saveSnapshot } from '../backup/save-snapshot.ts';
import { storeAddress } from '../backup/store-connection.ts';
import { withBackup } from '../backup/with-backup.ts';
import { lastPart, podLogs } from './pod-logs.ts';
import { writeRecording, type RecordingMetadata, type RecordedFile } from './recording-file.ts';
import { writeTrimmed } from './trimmed-store.ts';

/**
 * Size limits of a recording before compression: for the store's history (excluding its current state), and for each
 * component's log.
 */
const historyBytesMax = 256 * 1024 * 1024;
const logBytesMax = 4 * 1024 * 1024;

function endOfFile(file: string): Buffer {
  const { size } = statSync(file);
  const wanted = Math.min(size, logBytesMax + 1);
  return lastPart(readPart(file, size - wanted, wanted), logBytesMax);
}

/** A log that was rotated a moment ago has most of its lines in the older file. */
const endOfLog = (file: string): Buffer =>
  lastPart(Buffer.concat([`${file}.1`, file].filter((each) => existsSync(each)).map(endOfFile)), logBytesMax);

const componentLogs = ({ logDir }: Layout): RecordedFile[] =>
  readdirSync(logDir)
    .filter((name) => /^[\w.-]+\.log$/.test(name))
    .map((name) => ({ path: `logs/${name}`, content: endOfLog(join(logDir, name)) }));

async function saveStore(layout: Layout, folder: string): Promise<string> {
  const whole = join(folder, 'whole.db');
  const trimmed = join(folder, 'store.db');
  const options = { address: storeAddress({}, layout.dataDir), file: whole, signal: new AbortController().signal };
  // a replica that is cut off lacks the newest writes, so use such a replica only if the store has no leader
  await saveSnapshot({ ...options, upToDate: true }).catch(() => saveSnapshot(options));
  await withBackup(whole, (backup) => writeTrimmed(backup, trimmed, { historyBytesMax }));
  return trimmed;
}

/** Writes a running cluster's objects, their history and all logs into one file, for `kuorum replay`. */
export async function recordCluster(
  layout: Layout,
  file: string,
  failure: Pick<RecordingMetadata, 'command' | 'exitCode'> = {},
): Promise<void> {
  const { config, balancerUrl } = layout;
  await withTemporaryFolder(join(tmpdir(), 'kuorum-recording-'), async (folder) => {
    const [store, logs] = await Promise.all([
      saveStore(layout, folder),
      withAdminClient(layout, [balancerUrl], 'kuorum-record', podLogs).catch(() => undefined),
    ]);
    if (!logs?.isComplete) notice('the recording lacks the logs of containers that could not be read');
    const nowMs = systemClock.nowMs();
    const about: RecordingMetadata = {
      format: 1,
      kuorum: version,
      recordedAt: rfc3339(nowMs),
      cluster: config.name,
      network: config.network,
      ...failure,
    };
    const first = { path: 'about.json', content: Buffer.from(`${JSON.stringify(about, null, 2)}\n`) };
    const all = [
      first,
      { path: 'store.db', content: { file: store } },
      ...componentLogs(layout),
      ...(logs?.files ?? []),
    ];
    await writeRecording(file, all, nowMs);
  });
}
