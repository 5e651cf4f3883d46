import { execFile } from 'node:child_process';
import { UserError } from '../../base/user-error.ts';
import { ownProgram } from '../../base/own-program.ts';

/**
 * Runs `kuorum record` as a child process, so the cluster's process need not load code used only after a failed test.
 */
export function saveRecording(dataDir: string, target: string): Promise<void> {
  const { file, flags } = ownProgram();
  const args = [...flags, file, 'record', '--data-dir', dataDir, target];
  return new Promise((resolve, reject) => {
    execFile(process.execPath, args, (error, _stdout, stderr) => {
      if (error === null) resolve();
      else reject(new UserError(stderr.trim().replace(/^kuorum: /, '') || error.message));
    });
  });
}
