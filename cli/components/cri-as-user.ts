import { execFileSync } from 'node:child_process';
import { createReadStream, existsSync, readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { makeFolder } from '../../base/files/make-folder.ts';
import { joinSockets } from '../../base/net/join-sockets.ts';
import type { Log } from '../../base/log.ts';
import { killIfThere } from '../../base/system/send-signal.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import { connectUnix, socketIn } from '../../base/net/unix-socket.ts';
import { InitProcess, begin, serve } from '../../node/namespaces/init-process.ts';
import { launchers } from '../../node/namespaces/launchers.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { servePulls } from '../../node/images/pull-socket.ts';
import { runUntilSignal } from '../../cluster/process.ts';

/** The sockets that connect a container runtime, which runs in its own Linux namespaces, to the host's network. */
export interface Outside {
  /** the socket of the process that pulls images */
  readonly pullsThrough: string;
  /** the runtime's Unix socket for exec, attach and port-forward, and a TCP port on the host that relays to it */
  readonly streaming: { readonly path: string; readonly port: number };
}
const variable = 'KUORUM_CRI_OUTSIDE';

/** Returns the sockets to the host's network. Undefined unless `runCriAsUser` started this process. */
export const outside = (): Outside | undefined =>
  process.env[variable] === undefined ? undefined : (JSON.parse(process.env[variable]) as Outside);

/** Reuses the Linux namespaces of an earlier run, including the containers in them, or creates new namespaces. */
async function namespacesIn(folder: string): Promise<InitProcess> {
  const init = new InitProcess(join(folder, 'namespaces'));
  if (init.pid !== undefined) return init;
  const refusals: string[] = [];
  for (const launcher of launchers(false)) {
    try {
      init.prepare(`${begin()}\nset +e\n${serve}`);
      await init.begun(await launcher.launch(init.folder, join(folder, 'namespaces.log')));
      return init;
    } catch (error) {
      refusals.push(`${launcher.name}: ${messageOf(error)}`);
    }
  }
  throw new UserError(`this user cannot create namespaces (${refusals.join('; ')}). Run it as root: sudo kuorum cri`);
}

async function relay(path: string): Promise<Server> {
  const server = createServer({ allowHalfOpen: true }, (client) =>
    joinSockets(client, connectUnix(path, { allowHalfOpen: true })),
  );
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return server;
}

export interface CriPlaces {
  readonly folder: string;
  readonly endpoint: string;
}

/** Returns the default data folder and socket address, in locations that an unprivileged user can write to. */
export function placesOfUser({ XDG_DATA_HOME, XDG_RUNTIME_DIR, HOME }: NodeJS.ProcessEnv = process.env): CriPlaces {
  const folder = join(XDG_DATA_HOME || join(HOME || homedir(), '.local/share'), 'kuorum/cri');
  return { folder, endpoint: `unix://${join(XDG_RUNTIME_DIR || folder, 'kuorum-cri.sock')}` };
}

/**
 * Runs `kuorum cri` for an unprivileged user, as root inside a user namespace.
 * Containers keep running after the command exits. `flags` holds the command's flags other than `--listen` and
 * `--root`.
 */
export async function runCriAsUser({ folder, endpoint }: CriPlaces, flags: readonly string[], log: Log): Promise<void> {
  await makeFolder(folder, 0o700);
  await makeFolder(dirname(endpoint.slice('unix://'.length)));
  const init = await namespacesIn(folder);
  const other = init.runningOf('cri');
  if (other !== undefined) throw new UserError(`${folder} is in use by process ${other}: two runtimes cannot share it`);
  const pulls = await servePulls({ runDir: folder });
  const streamingPath = socketIn(folder, 'streaming');
  const streaming = await relay(streamingPath);
  const connections: Outside = {
    pullsThrough: socketIn(folder, 'images'),
    streaming: { path: streamingPath, port: (streaming.address() as AddressInfo).port },
  };
  const output = join(init.folder, 'output');
  await rm(output, { force: true });
  execFileSync('mkfifo', ['-m', '600', output]);
  const pathFlags = [`--listen=${endpoint}`, `--root=${folder}`];
  const args = [process.execPath, ...process.execArgv, process.argv[1] ?? '', 'cri', ...pathFlags, ...flags];
  const pid = await init.run(
    'cri',
    `export ${variable}=${shellQuote(JSON.stringify(connections))}
exec ${args.map(shellQuote).join(' ')} >output 2>&1`,
  );
  const ended = once(
    createReadStream(output).on('data', (text) => process.stdout.write(text)),
    'end',
  );
  const stop = async (): Promise<void> => {
    if (pid !== undefined) killIfThere(pid, 'SIGTERM');
    await ended;
    streaming.close();
    await pulls.stop();
    const pods = join(folder, 'sandboxes');
    if (existsSync(pods) && readdirSync(pods).length === 0) await init.kill();
  };
  const failed = ended.then(() => new Error('its process has exited'));
  await runUntilSignal([{ name: 'runtime', stop, failed }], log);
}
