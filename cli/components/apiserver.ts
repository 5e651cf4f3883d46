import { growHeapSlowly } from '../../base/system/heap-growth.ts';
import { releaseMemoryWhenIdle } from '../../base/system/release-memory.ts';
import { createLog, type Log } from '../../base/log.ts';
import { startApiServer } from '../../apiserver/server.ts';
import type { ApiserverSettings } from '../apiserver/read-flags.ts';
import { serverSettings } from '../apiserver/server-settings.ts';
import { servingTlsFrom } from '../apiserver/serving-settings.ts';
import { throwUserError } from '../../base/user-error.ts';
import type { FlagValues } from '../flags/flags.ts';
import { logFormatOf } from '../log-format.ts';
import { exitOnUncaughtError, runUntilSignal, type Part } from '../../cluster/process.ts';

const debugVerbosity = 4;

function levelFrom(values: FlagValues): string {
  return values.number('v') >= debugVerbosity ? 'debug' : values.text('log-level');
}

const logFrom = (values: FlagValues): Log =>
  createLog('apiserver', levelFrom(values), ['stderr'], logFormatOf(values.optional('logging-format')));

/** A client that runs in the process of the API server. */
interface OwnClient {
  /** the client's token and user, as a line in the format of --token-auth-file */
  readonly tokenLine: string;
  start(bindAddress: string | undefined, port: number, log: Log): Part;
}

/** `kuorum apiserver`: the Kubernetes API in its own process, backed by Kuorum's store or upstream etcd. */
export async function runApiserver(settings: ApiserverSettings, own?: OwnClient): Promise<void> {
  const log = logFrom(settings.values);
  exitOnUncaughtError(log);
  growHeapSlowly();
  releaseMemoryWhenIdle();
  for (const { level, fields, text } of settings.notices) log[level](fields, text);
  const options = { ...serverSettings(settings, log), tls: await servingTlsFrom(settings.values), log };
  if (own !== undefined) {
    const { name = 'tokens', text = '' } = options.tokenFile ?? {};
    options.tokenFile = { name, text: `${text}\n${own.tokenLine}\n` };
  }
  const server = await startApiServer(options).catch(throwUserError);
  log.info({ port: server.port }, 'serving');
  const parts: Part[] = [{ name: 'API server', stop: () => server.stop() }];
  if (own !== undefined) parts.push(own.start(options.bindAddress, server.port, log));
  await runUntilSignal(parts, log, options.shutdownDelayMs);
}
