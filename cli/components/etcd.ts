import { lookupTable } from '../../base/lookup-table.ts';
import { createLog, type Log } from '../../base/log.ts';
import { growHeapFast } from '../../base/system/heap-growth.ts';
import { releaseMemoryWhenIdle } from '../../base/system/release-memory.ts';
import { type EtcdMemberOptions, startEtcdMember } from '../../store/etcd/member/member.ts';
import { UserError, messageOf, throwUserError } from '../../base/user-error.ts';
import type { FlagValues } from '../flags/flags.ts';
import { memberSettings } from '../etcd/member-settings.ts';
import type { Settings } from '../etcd/read-settings.ts';
import { tlsFrom } from '../etcd/tls-settings.ts';
import { linkWalDir } from '../etcd/wal-dir.ts';
import { memberFolderFault, refuse, unusedData } from '../../cluster/files.ts';
import { exitOnUncaughtError, runUntilSignal } from '../../cluster/process.ts';
import { memberPlatformWithFaults } from '../../store/etcd/faults/fault-server.ts';
import { logFormatOf } from '../log-format.ts';

/** Maps the etcd log levels that Kuorum lacks to the nearest Kuorum level. */
const logLevels = lookupTable<string>({ dpanic: 'fatal', panic: 'fatal' });

function logFrom(values: FlagValues): Log {
  const outputs = values.list('log-outputs');
  if (outputs.length > 1 && outputs.includes('default')) {
    throw new UserError('--log-outputs: "default" cannot be combined with other outputs');
  }
  const level = values.text('log-level');
  try {
    return createLog('etcd', logLevels[level] ?? level, outputs, logFormatOf(values.optional('log-format')));
  } catch (error) {
    throw new UserError(`--log-outputs: ${messageOf(error)}; use a writable file`, 1, { cause: error });
  }
}

async function optionsFrom(settings: Settings, log: Log): Promise<EtcdMemberOptions> {
  const { values } = settings;
  const options = memberSettings(settings);
  const { dataDir, listenClientUrls, listenClientHttpUrls = [], listenPeerUrls } = options;
  refuse(memberFolderFault(dataDir, options));
  const unused = unusedData(dataDir, options);
  if (unused !== undefined) log.warn({}, unused);
  const clientTls = await tlsFrom(
    values,
    { prefix: '', urls: [...listenClientUrls, ...listenClientHttpUrls], dataDir },
    log.child({ port: 'client' }),
  );
  const peerTls = await tlsFrom(
    values,
    { prefix: 'peer-', urls: listenPeerUrls, dataDir },
    log.child({ port: 'peer' }),
  );
  const walDir = values.optional('wal-dir');
  if (walDir !== undefined) linkWalDir(dataDir, walDir);
  return { ...options, ...(clientTls && { clientTls }), ...(peerTls && { peerTls }), log };
}

/** `kuorum etcd`: a member of the store in its own process. */
export async function runEtcd(settings: Settings): Promise<void> {
  const log = logFrom(settings.values);
  exitOnUncaughtError(log);
  growHeapFast();
  releaseMemoryWhenIdle();
  for (const { level, fields, text } of settings.notices) log[level](fields, text);
  const options = await optionsFrom(settings, log);
  const platform = await memberPlatformWithFaults(() => options.dataDir, log);
  const member = await startEtcdMember(options, platform).catch(throwUserError);
  const { failed, ready } = member;
  await runUntilSignal([{ name: 'store member', stop: () => member.stop(), failed, ready }], log);
}
