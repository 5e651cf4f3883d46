import { dirname, join, resolve } from 'node:path';
import { makeFolder } from '../../base/files/make-folder.ts';
import { systemClock } from '../../base/clock.ts';
import { ImageStore } from '../../node/images/image-store.ts';
import { startOciRuntime } from '../../node/runtime/server.ts';
import { DataDirLockedError, lockDataDir } from '../../raft/runtime/disk/data-dir-lock.ts';
import { UserError, throwUserError } from '../../base/user-error.ts';
import type { FlagValues } from '../flags/flags.ts';
import { componentLog } from '../log-format.ts';
import { outside, placesOfUser, runCriAsUser } from './cri-as-user.ts';
import { exitOnUncaughtError, runUntilSignal } from '../../cluster/process.ts';

function endpointFrom(text: string): `unix://${string}` {
  if (text.startsWith('unix:///')) return text as `unix://${string}`;
  throw new UserError(`--listen must be unix:///path, not "${text}"`);
}

function networkFrom(text: string): 'own' | 'current' {
  if (text === 'own' || text === 'current') return text;
  throw new UserError(`--network must be own or current, not "${text}"`);
}

/** Returns the flags for the child process that runs a non-root user's runtime as root in a user namespace. */
const flagsForRoot = (values: FlagValues): string[] =>
  ['network', 'pod-cidr', 'log-level', 'logging-format'].flatMap((name) =>
    values.isGiven(name) ? [`--${name}=${values.text(name)}`] : [],
  );

/** `kuorum cri` */
export async function runCri(values: FlagValues): Promise<void> {
  const log = componentLog('cri', values);
  const endpoint = endpointFrom(values.text('listen'));
  const network = networkFrom(values.text('network'));
  if (process.platform !== 'linux') throw new UserError('kuorum cri needs Linux. Run it in a Linux virtual machine');
  exitOnUncaughtError(log);
  if (process.getuid?.() !== 0) {
    const own = placesOfUser();
    const places = {
      folder: values.isGiven('root') ? resolve(values.text('root')) : own.folder,
      endpoint: values.isGiven('listen') ? endpoint : own.endpoint,
    };
    await runCriAsUser(places, flagsForRoot(values), log);
    return;
  }
  const folder = resolve(values.text('root'));
  const lock = await lockDataDir(folder).catch((error: unknown) => {
    if (!(error instanceof DataDirLockedError)) throw error;
    throw new UserError(`${folder} is in use by process ${error.pid}: two runtimes cannot share it`, 1, {
      cause: error,
    });
  });
  const start = async () => {
    await makeFolder(dirname(endpoint.slice('unix://'.length)));
    const { pullsThrough, streaming } = outside() ?? {};
    const images = await ImageStore.open(join(folder, 'images'), { pullsThrough });
    const podCidr = values.text('pod-cidr');
    return startOciRuntime(endpoint, { folder, images, network, podCidr, streaming, clock: systemClock, log });
  };
  const server = await start().catch(async (error: unknown) => {
    await lock.release();
    return throwUserError(error);
  });
  const { runtime: oci } = server.runtime.commands;
  log.info({ endpoint, oci: `${oci.name} ${oci.version}` }, 'serving CRI');
  const stop = async (): Promise<void> => {
    await server.close();
    await lock.release();
  };
  await runUntilSignal([{ name: 'runtime', stop }], log);
}
