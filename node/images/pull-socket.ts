import { createServer, type Socket } from 'node:net';
import { listenUnix, socketIn } from '../../base/net/unix-socket.ts';
import { spawn } from '../../base/system/spawn.ts';
import { ownProgram } from '../../base/own-program.ts';
import type { PullOutcome } from './registry/pull-through.ts';

/** The maximum number of concurrent pulls. Others wait for their turn. */
const pullsMax = 4;

/**
 * Pulls images for nodes that have their own network namespace. A pull runs as the current user, with this machine's
 * network, proxies, certificates and registry logins, and in its own process, so that it does not delay the balancer.
 */
export async function servePulls({ runDir }: { runDir: string }): Promise<{ stop(): Promise<void> }> {
  const waiting: Socket[] = [];
  let running = 0;
  const startNext = (): void => {
    const socket = running < pullsMax ? waiting.shift() : undefined;
    if (socket === undefined) return;
    running++;
    const { file, flags } = ownProgram();
    const args = [...flags, file, 'image', 'serve-pull'];
    const child = spawn(process.execPath, args, { stdio: [socket, socket, 'inherit'] });
    child.once('error', (error) => {
      const message = `cannot start a pull: ${error.message}. If Node.js was moved, run \`kuorum down\` and \`kuorum up\``;
      socket.resume().end(`${JSON.stringify({ code: 'unavailable', message } satisfies PullOutcome)}\n`);
    });
    child.once('spawn', () => socket.destroy());
    child.once('close', () => {
      running--;
      startNext();
    });
  };
  const server = createServer({ pauseOnConnect: true }, (socket) => {
    socket.on('error', () => {});
    waiting.push(socket);
    startNext();
  });
  const remove = await listenUnix(server, socketIn(runDir, 'images'));
  return {
    async stop() {
      remove();
      for (const socket of waiting.splice(0)) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}
