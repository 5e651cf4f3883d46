/**
 * Unix sockets at paths of any length. The kernel's limit is 107 bytes (macOS 103), and the path of a cluster's folder
 * can be longer. In that case, on Linux, we reach the socket through a file descriptor of its folder.
 *
 *     /a/very/long/folder/front.sock  →  /proc/self/fd/21/front.sock
 */
import { once } from 'node:events';
import { chmodSync, closeSync, existsSync, openSync, renameSync, rmSync, statSync } from 'node:fs';
import { connect, Socket, type IpcNetConnectOpts, type Server } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { socketPathBytesMax } from './socket-path.ts';

/** Returns a path that the kernel accepts. It is valid until `done` is called. */
export function shortPath(path: string): { readonly path: string; done(): void } {
  if (Buffer.byteLength(path) <= socketPathBytesMax) return { path, done: () => {} };
  if (!existsSync('/proc/self/fd')) {
    throw new Error(
      `the path of the socket ${path} is longer than ${socketPathBytesMax} bytes. Use a folder with a shorter path`,
    );
  }
  const folder = openSync(dirname(path), 'r');
  return { path: `/proc/self/fd/${folder}/${basename(path)}`, done: () => closeSync(folder) };
}

/** Like `connect({ path })` of node:net. All errors, even a missing folder, are emitted as `error` events. */
export function connectUnix(path: string, options: Omit<IpcNetConnectOpts, 'path'> = {}): Socket {
  let short: ReturnType<typeof shortPath>;
  try {
    short = shortPath(path);
  } catch (error) {
    return new Socket().destroy(error as Error);
  }
  // Node.js calls connect(2) before it returns, so the folder's descriptor can be closed at once
  const socket = connect({ ...options, path: short.path });
  short.done();
  return socket;
}

/**
 * Makes `server` listen on a socket at `path` with mode 0600. A socket that a killed process left there is
 * replaced atomically, so the path is never missing. Resolves with a function that removes the socket.
 */
export async function listenUnix(server: Server, path: string): Promise<() => void> {
  const fresh = `${path}.${process.pid}`;
  rmSync(fresh, { force: true });
  const short = shortPath(fresh);
  try {
    await once(server.listen({ path: short.path }), 'listening');
  } finally {
    short.done();
  }
  chmodSync(fresh, 0o600);
  renameSync(fresh, path);
  const { ino } = statSync(path);
  return () => {
    if (statSync(path, { throwIfNoEntry: false })?.ino === ino) rmSync(path, { force: true });
  };
}

/** The path of the socket `name` in a cluster's `run` folder. */
export const socketIn = (runDir: string, name: string): string => join(runDir, `${name}.sock`);

/** Like `listenUnix`, but the returned `stop` also closes the server and all connections. */
export async function serveUnix(server: Server, path: string): Promise<{ stop(): Promise<void> }> {
  const open = new Set<Socket>();
  server.on('connection', (client) => {
    open.add(client);
    client.once('close', () => open.delete(client));
  });
  const remove = await listenUnix(server, path);
  return {
    async stop() {
      remove();
      const closed = new Promise((resolve) => server.close(resolve));
      for (const client of open) client.destroy();
      await closed;
    },
  };
}
