import { stat, unlink } from 'node:fs/promises';
import { createConnection } from 'node:net';

/**
 * Deletes a socket file that a killed process has left, because it would prevent us from listening.
 * Keeps the file if a process still listens on it, or if it is not a socket.
 */
export async function removeStaleSocket(path: string): Promise<void> {
  const code = await new Promise<string | undefined>((resolve) => {
    const probe = createConnection(path);
    probe.once('connect', () => {
      probe.destroy();
      resolve(undefined);
    });
    probe.once('error', (error: NodeJS.ErrnoException) => resolve(error.code));
  });
  if (code === 'ECONNREFUSED' && (await stat(path)).isSocket()) await unlink(path);
}
