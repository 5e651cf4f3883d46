import { execFile, type ChildProcess } from 'node:child_process';
import type { Socket } from 'node:dgram';
import { readlinkSync } from 'node:fs';
import { searchPath } from '../../base/system/programs.ts';
import { spawn } from '../../base/system/spawn.ts';
import { linkedMtu } from '../state/config/machine-table.ts';

const device = 'kuorum-link';
const deviceAddress = '169.254.2.1';
const socketAddress = '169.254.2.2';
const port = 4789;
/** The VXLAN device has this same MAC address on every machine, so it needs no ARP. */
const hardwareAddress = '02:6b:00:00:00:01';
/**
 * The offset of the last byte of a packet's source MAC address. `deliver` overwrites this byte, because a device drops
 * packets that come from its own address.
 */
const senderByteAt = 19;
/** The size of the socket's buffers. The kernel caps them at net.core.rmem_max and wmem_max. */
const bufferBytes = 4 * 1024 * 1024;
const sendsMax = 1000;

/**
 * A script that opens a UDP socket in its network namespace and passes the socket to its parent process. The socket
 * keeps that namespace alive.
 */
const handSocketOver = `const socket = require('node:dgram').createSocket('udp4');
socket.bind(${port}, () => process.send('', socket, () => socket.close()));
process.on('message', () => {});`;

const env = (): NodeJS.ProcessEnv => ({ PATH: searchPath() });

/**
 * Returns the nsenter flags to enter the user namespace of `pid`, in which our unprivileged user is mapped to root.
 * Returns no flags if this process is already in that namespace.
 */
const asRootOf = (pid: number): string[] =>
  readlinkSync(`/proc/${pid}/ns/user`) === readlinkSync('/proc/self/ns/user')
    ? []
    : [`--user=/proc/${pid}/ns/user`, '--preserve-credentials'];

/** Runs `ip` commands in the network namespace of a process. */
export const ip = (pid: number, lines: readonly string[]): Promise<void> =>
  new Promise((resolve, reject) => {
    const args = [...asRootOf(pid), `--net=/proc/${pid}/ns/net`, 'ip', '-batch', '-'];
    const child = execFile('nsenter', args, { env: env() }, (error, _, stderr) => {
      if (error === null) resolve();
      else reject(new Error(`ip failed: ${stderr.trim().replaceAll('\n', '; ') || error.message}`));
    });
    child.stdin?.on('error', () => {}).end(lines.join('\n'));
  });

/** Starts a program in a new network namespace. The program exits when this process does. */
const inNewNetwork = (outer: number, args: readonly string[], stdio: 'ipc' | 'ignore'): ChildProcess =>
  spawn('nsenter', [...asRootOf(outer), `--net=/proc/${outer}/ns/net`, 'unshare', '--net', ...args], {
    env: env(),
    stdio: ['pipe', 'pipe', 'inherit', stdio],
  });

const unlessEnds = <T>(child: ChildProcess, wait: (resolve: (value: T) => void) => void): Promise<T> =>
  new Promise((resolve, reject) => {
    child.once('error', reject).once('exit', () => reject(new Error('a network namespace could not be made')));
    wait(resolve);
  });

/**
 * The VXLAN device in the router's ("outer") network namespace. This machine's nodes reach other machines through it.
 * The device and its routes vanish when this process ends.
 */
export class PodDevice {
  readonly #outer: number;
  readonly #holder: ChildProcess;
  readonly #socket: Socket;
  /** the ranges that may have a route. After a failed command, some of them have none */
  readonly #routes = new Map<string, 'present' | 'unknown'>();

  private constructor(outer: number, holder: ChildProcess, socket: Socket) {
    this.#outer = outer;
    this.#holder = holder;
    this.#socket = socket;
  }

  /**
   * `outer` is the PID of a process in the outer namespace. `onPacket` gets the packets that are routed to the device.
   */
  static async create(outer: number, onPacket: (packet: Buffer) => void): Promise<PodDevice> {
    const holder = inNewNetwork(outer, ['sh', '-c', 'echo; exec cat'], 'ignore');
    const sender = inNewNetwork(outer, [process.execPath, '-e', handSocketOver], 'ipc');
    const handed = unlessEnds<Socket>(sender, (resolve) =>
      sender.once('message', (_, socket) => resolve(socket as Socket)),
    );
    try {
      const [socket] = await Promise.all([
        handed,
        unlessEnds(holder, (resolve) => holder.stdout?.once('data', resolve)),
      ]);
      // the device from this process's previous run may still exist, because the kernel removes it with a delay
      await ip(outer, [`link delete ${device}`]).catch(() => {});
      // without these checksum options, packets arrive with partial checksums
      const vxlan = `id 1 dstport ${port} remote ${socketAddress} nolearning udpcsum remcsumtx remcsumrx`;
      await ip(holder.pid!, [
        `link add way mtu 65535 type veth peer name way mtu 65535 netns ${sender.pid}`,
        `address add ${deviceAddress}/30 dev way`,
        'link set way up',
        `link add ${device} address ${hardwareAddress} mtu ${linkedMtu} type vxlan ${vxlan}`,
        `link set ${device} netns ${outer}`,
      ]);
      await ip(sender.pid!, [`address add ${socketAddress}/30 dev way`, 'link set way up']);
      await ip(outer, [`link set ${device} arp off up`]);
      socket.setRecvBufferSize(bufferBytes);
      socket.setSendBufferSize(bufferBytes);
      socket.on('message', onPacket).on('error', () => {}); // a lost packet is not an error
      return new PodDevice(outer, holder, socket);
    } catch (error) {
      holder.kill();
      handed.then((socket) => socket.close()).catch(() => {});
      throw error;
    } finally {
      sender.kill();
    }
  }

  /** True while the device exists in the network namespace of the process `outer`. */
  serves(outer: number | undefined): boolean {
    return outer === this.#outer && this.#holder.exitCode === null && this.#holder.signalCode === null;
  }

  /** Routes exactly these ranges to the device. */
  async route(ranges: readonly string[]): Promise<void> {
    const change = (verb: 'replace' | 'delete', changed: readonly string[]): Promise<void> => {
      for (const range of changed) this.#routes.set(range, 'unknown');
      const lines = changed.map((range) => `route ${verb} ${range} dev ${device} metric 1024`);
      return ip(this.#outer, lines);
    };
    const missing = ranges.filter((range) => this.#routes.get(range) !== 'present');
    if (missing.length > 0) await change('replace', missing);
    for (const range of missing) this.#routes.set(range, 'present');
    for (const range of [...this.#routes.keys()].filter((each) => !ranges.includes(each))) {
      await change('delete', [range]).catch((error: Error) => {
        if (!error.message.includes('No such process')) throw error; // the kernel's words for "no such route"
      });
      this.#routes.delete(range);
    }
  }

  deliver(packet: Buffer): void {
    packet[senderByteAt] = 2;
    if (this.#socket.getSendQueueCount() < sendsMax) this.#socket.send(packet, port, deviceAddress);
  }

  close(): void {
    this.#holder.kill();
    this.#socket.close();
  }
}
