import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { createConnection, type Socket } from 'node:net';
import { join } from 'node:path';
import { socketPathFor } from '../../../base/net/socket-path.ts';
import { spawn } from '../../../base/system/spawn.ts';
import { newId } from '../../cri/record-ids.ts';

/**
 * A script that runs in another network namespace. It listens on a unix socket, which works across namespaces. A client
 * sends the port and the hosts, and receives "ok" or an error. After "ok", the relay forwards the connection to the
 * port.
 */
const relay = `
const net = require('node:net');
const dial = (port, host) => new Promise((resolve, reject) => {
  const socket = net.connect({ port, host, allowHalfOpen: true, noDelay: true }, () => resolve(socket));
  socket.once('error', reject);
});
net.createServer({ allowHalfOpen: true }, (client) => {
  client.on('error', () => client.destroy());
  client.once('data', async (line) => {
    client.pause();
    const [port, ...hosts] = String(line).trim().split(' ');
    let target;
    for (const host of hosts) {
      target = await dial(Number(port), host).catch((error) => error);
      if (!(target instanceof Error)) break;
    }
    if (target instanceof Error) return client.end(target.message + '\\n');
    target.on('error', () => client.destroy());
    client.on('close', () => (client.readableEnded ? target.destroySoon() : target.destroy()));
    client.write('ok\\n');
    client.pipe(target).pipe(client);
  });
}).listen(process.argv[1], () => process.stdout.write('ready'));
// the relay removes its own socket, because its parent may have been killed
process.on('exit', () => require('node:fs').rmSync(process.argv[1], { force: true }));
process.stdin.resume().on('end', () => process.exit());
`;

/** Connects to ports in another network namespace. */
export class NetworkDialer {
  readonly #path: string;
  readonly #child: ChildProcess;

  private constructor(path: string, child: ChildProcess) {
    this.#path = path;
    this.#child = child;
  }

  /** Starts the relay, with its socket in `folder`. Calls `onExit` if the relay exits after a successful start. */
  static async start(folder: string, networkNamespace: string, onExit = (): void => {}): Promise<NetworkDialer> {
    const path = socketPathFor(join(folder, `dial-${newId().slice(0, 12)}.sock`));
    const args = [`--net=${networkNamespace}`, process.execPath, '-e', relay, path];
    const child = spawn('nsenter', args, { stdio: ['pipe', 'pipe', 'ignore'], env: { PATH: process.env['PATH'] } });
    const exited = once(child, 'close').then(() => {
      throw new Error("cannot enter the pod's network");
    });
    exited.catch(() => {});
    await Promise.race([once(child.stdout, 'data'), exited]);
    exited.catch(onExit);
    return new NetworkDialer(path, child);
  }

  /** Connects to the first of `hosts` that answers. */
  async dial(port: number, ...hosts: readonly string[]): Promise<Socket> {
    const socket = createConnection({ path: this.#path, allowHalfOpen: true });
    socket.write(`${port} ${hosts.join(' ')}\n`);
    const fail = (): void => void socket.destroy(new Error("the relay to the pod's network has ended"));
    const [answer] = (await once(socket.once('end', fail), 'data')) as [Buffer];
    socket.off('end', fail).pause();
    const end = answer.indexOf('\n');
    const text = answer.toString('utf8', 0, end);
    if (text !== 'ok') {
      socket.destroy();
      throw new Error(text);
    }
    socket.unshift(answer.subarray(end + 1));
    return socket;
  }

  async close(): Promise<void> {
    this.#child.stdin?.end();
    this.#child.kill();
    await rm(this.#path, { force: true });
  }
}
