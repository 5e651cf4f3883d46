/**
 * Checks that a cloud provider's file loads. Its top-level code may print, exit, or keep timers and ports, so it runs
 * in a process of its own, and not in the user's command.
 */
import { once } from 'node:events';
import { ownProgram } from '../../base/own-program.ts';
import { spawn } from '../../base/system/spawn.ts';
import { UserError, messageOf } from '../../base/user-error.ts';

const shownCharactersMax = 2000;

/** `kuorum try-provider`: sends the parent process why the file does not load, or '' if it loads. */
export async function reportOnProvider(file: string): Promise<void> {
  const { loadProvider } = await import('../../controllers/cloud/load-provider.ts');
  const { catchStrayErrors } = await import('../../controllers/cloud/provider-call.ts');
  catchStrayErrors(() => {}); // replicas survive these too. One may be a port that a running replica holds
  const fault = await loadProvider(file).then(() => '', messageOf);
  process.send?.({ kuorumFault: fault }, () => process.exit());
}

/** Throws a UserError if a replica could not load the file. */
export async function tryProvider(file: string): Promise<void> {
  const own = ownProgram();
  const child = spawn(process.execPath, [...own.flags, own.file, 'try-provider', file], {
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
  });
  let printed = '';
  let fault: string | undefined;
  child
    .stderr!.setEncoding('utf8')
    .on('data', (text: string) => (printed = (printed + text).slice(-shownCharactersMax)));
  child.on('message', (message: { kuorumFault?: string } | null) => (fault ??= message?.kuorumFault));
  await Promise.all([once(child, 'exit'), once(child, 'disconnect')]);
  child.stderr!.destroy();
  fault ??= `cannot load the cloud provider ${file}: it ended the process\n${printed}`.trim();
  if (fault !== '') throw new UserError(fault);
}
