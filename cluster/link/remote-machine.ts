import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { newSecret } from './identity.ts';
import { messageBytesMax, readMessage, sendMessage } from './messages.ts';
import { handshakeTimeoutMs } from './port.ts';
import { Presence, silentTicks } from './presence.ts';

/**
 * Streams end when the machine has been silent for this long. client-go gives up on a silent connection after the same
 * time.
 */
const giveUpMs = 30_000;
const callBacksMax = 1000;

/** A control connection for pings and updates of the machine table and addresses. Only one side needs to dial it. */
interface Channel {
  readonly socket: TLSSocket;
  /** true if this machine has dialed it */
  readonly isDialed: boolean;
  readonly path: string;
  /** the remote process's run id, and its start time on our monotonic clock. Older versions send neither */
  readonly run: unknown;
  readonly startedMs: number;
  missedTicks: number;
  /** the latest `challenge` number that the other side has echoed to prove that it is alive */
  echoed: number;
}

export interface RemoteMachineOptions {
  readonly tickMs: number;
  /** connects to the machine, at `host` or at any known address */
  dial(host?: string): Promise<TLSSocket>;
  /** identifies this process, so that others can detect a twin (a second process that uses the same machine key) */
  run(): { readonly run: string; readonly ageMs: number };
  /** returns the machine table and the machines' addresses, which a new channel sends first */
  news(): object;
  onNews(news: Record<string, unknown>): void;
  /** called when a twin of the remote machine was refused */
  onCopy(host: string): void;
  /** serves a stream that the machine has asked for */
  serve(socket: TLSSocket, opening: Record<string, unknown>): void;
  /** called when the machine's reachability changes; `trouble` says why it is unreachable, or is undefined */
  onChange(trouble: string | undefined): void;
}

export const remoteHostOf = ({ remoteAddress = '' }: Socket): string => remoteAddress.replace('::ffff:', '');

const pathOf = ({ localAddress, remoteAddress }: Socket): string =>
  `${localAddress} ${remoteAddress}`.replaceAll('::ffff:', '');

/**
 * The link to another machine. Each stream has its own connection, so that bulk data never delays a heartbeat. If only
 * the other machine can open connections, we ask it over the channel to call back:
 *
 *     channel  ── {callBack: id} ──▶
 *     stream   ◀── {service: 'call-back', id} ──   then  ── {service: …} ──▶
 */
export class RemoteMachine {
  /** the local and the remote address of the newest channel */
  path = '';
  readonly #options: RemoteMachineOptions;
  readonly #channels = new Set<Channel>();
  /** maps each stream to its path: the local and the remote address */
  readonly #streams = new Map<Socket, string>();
  readonly #callBacks = new Map<string, (socket: TLSSocket | undefined) => void>();
  /** a random id that changes when this side abandons its streams, which tells the other side to close them too */
  #epoch = newSecret();
  #otherEpoch: unknown;
  readonly #presence = new Presence();
  #isDialing = false;
  #hasNewAddress = false;
  #isStopped = false;
  #trouble = '';
  #challenges = 0;

  constructor(options: RemoteMachineOptions) {
    this.#options = options;
  }

  get isUp(): boolean {
    return this.#presence.state === 'up';
  }

  tick(): void {
    const giveUpTicks = Math.max(2 * silentTicks, Math.ceil(giveUpMs / this.#options.tickMs));
    for (const channel of this.#channels) {
      if (++channel.missedTicks > giveUpTicks) channel.socket.destroy();
      else this.#send(channel, {});
    }
    this.#updatePresence();
    this.#presence.tick(giveUpTicks);
    if (this.isUp) return this.#dropDeadPaths();
    if (this.#presence.ticks === giveUpTicks) {
      this.#epoch = newSecret();
      this.#endStreams();
      for (const { socket } of this.#channels) socket.destroy();
    }
    if ((this.#hasNewAddress || this.#presence.isDialDue) && !this.#isDialing) void this.#dial();
  }

  /** Notes that the machine has a new address, so that the next dial skips the backoff. */
  noteNewAddress(): void {
    this.#hasNewAddress = true;
  }

  /** Sends the machine table and the machines' addresses. */
  tell(): void {
    for (const channel of this.#channels) this.#send(channel, this.#options.news());
  }

  /** Opens a stream, and sends its first message. Rejects at once if the machine is silent. */
  async open(opening: { readonly service: string }): Promise<TLSSocket> {
    const live = this.#live();
    const dialed = live.find(({ isDialed }) => isDialed);
    if (live[0] === undefined) throw new Error('it does not answer');
    const socket = await (dialed ? this.#options.dial(dialed.socket.remoteAddress) : this.#callBack(live[0]));
    this.#keep(socket);
    sendMessage(socket, opening);
    return socket;
  }

  /** Accepts a connection that the machine has dialed. */
  accept(socket: TLSSocket, opening: Record<string, unknown>): void {
    if (opening['service'] === 'channel') void this.#listen(socket, false, opening);
    else if (opening['service'] === 'call-back') {
      const waiting = this.#callBacks.get(String(opening['id']));
      if (waiting === undefined) socket.destroy();
      else waiting(socket);
    } else if (this.#keep(socket)) this.#options.serve(socket, opening);
  }

  stop(): void {
    this.#isStopped = true;
    for (const { socket } of this.#channels) socket.destroy();
    this.#channels.clear();
    this.#updatePresence();
    this.#endStreams();
  }

  #hello(): object {
    return { service: 'channel', epoch: this.#epoch, ...this.#options.run(), ...this.#options.news() };
  }

  #live(): Channel[] {
    return [...this.#channels].filter(({ missedTicks }) => missedTicks < this.#presence.silentTicks);
  }

  #send({ socket }: Channel, message: object): void {
    if (socket.writableLength > messageBytesMax) socket.destroy();
    else sendMessage(socket, message);
  }

  /** Registers a stream. Returns false if the stream is already closed, or if `stop` was called meanwhile. */
  #keep(socket: Socket): boolean {
    if (this.#isStopped) socket.destroy();
    if (socket.destroyed) return false;
    this.#streams.set(socket.setKeepAlive(true, giveUpMs), pathOf(socket)); // NAT drops idle connections
    socket.once('close', () => this.#streams.delete(socket));
    return true;
  }

  #endStreams(isKept: (path: string) => boolean = () => false): void {
    for (const [socket, path] of this.#streams) if (!isKept(path)) socket.destroy();
  }

  /**
   * Closes silent channels and the streams on their paths, while another channel answers. After a change of address,
   * each side may have dialed a channel on the old path. A new channel replaces only the one from the same side.
   */
  #dropDeadPaths(): void {
    const live = this.#live();
    for (const channel of this.#channels) {
      if (live.includes(channel)) continue;
      this.#channels.delete(channel);
      channel.socket.destroy();
      if (live.every(({ path }) => path !== channel.path)) this.#endStreams((path) => path !== channel.path);
    }
  }

  /**
   * Calls `onChange` if the machine has started or stopped answering. `ending` says why its last channel has closed.
   */
  #updatePresence(ending = 'the connection has ended'): void {
    const stateWithoutAnswer = this.#channels.size > 0 ? 'silent' : 'closed';
    const state = this.#live().length > 0 ? 'up' : stateWithoutAnswer;
    if (!this.#presence.enter(state)) return;
    this.#trouble = '';
    if (state !== 'up') for (const waiting of this.#callBacks.values()) waiting(undefined);
    this.#options.onChange({ up: undefined, silent: 'it is silent', closed: ending }[state]);
  }

  /** Reports why a channel cannot be opened, unless the reason is the same as last time. */
  #noteTrouble(error: unknown): void {
    if (this.isUp || this.#isStopped || messageOf(error) === this.#trouble) return;
    this.#trouble = messageOf(error);
    this.#options.onChange(this.#trouble);
  }

  async #dial(): Promise<void> {
    this.#isDialing = true;
    this.#hasNewAddress = false;
    try {
      const socket = await this.#options.dial();
      sendMessage(socket, this.#hello());
      void this.#listen(socket, true, await readMessage(socket, handshakeTimeoutMs));
    } catch (error) {
      this.#noteTrouble(error);
    }
    this.#presence.noteDial();
    this.#isDialing = false;
  }

  /**
   * Adds a channel, and closes old ones that are silent or were dialed by the same side. Closes the streams whose
   * address pair no channel uses any more. A new epoch means that the other side has abandoned all streams.
   */
  #add(channel: Channel, epoch: unknown): void {
    for (const old of this.#channels) {
      if (old.isDialed !== channel.isDialed && old.missedTicks < silentTicks) continue;
      this.#channels.delete(old);
      old.socket.destroy();
    }
    this.#channels.add(channel);
    this.path = channel.path;
    const isRemembered = this.#otherEpoch === undefined || epoch === this.#otherEpoch;
    this.#otherEpoch = epoch;
    this.#endStreams((path) => isRemembered && [...this.#channels].some((each) => each.path === path));
  }

  /**
   * Returns the channel of a twin: another process with the same machine key that still answers. If the machine has
   * merely restarted, its old process does not answer, so there is no twin.
   */
  async #twinOf({ run }: Channel): Promise<Channel | undefined> {
    const others = (): Channel[] => this.#live().filter((each) => each.run !== undefined && each.run !== run);
    if (run === undefined) return undefined;
    const challenge = ++this.#challenges;
    for (; others().length > 0; await sleep(this.#options.tickMs / 4)) {
      const twin = others().find(({ echoed }) => echoed >= challenge);
      if (twin !== undefined) return twin;
      for (const channel of others()) this.#send(channel, { challenge });
    }
    return undefined;
  }

  /** Refuses a connection, and tells its machine that a twin with the same key is already connected. */
  async #refuse(socket: TLSSocket, twin: Channel): Promise<void> {
    const host = remoteHostOf(socket);
    const ageMs = Math.round(systemClock.monotonicMs() - twin.startedMs);
    sendMessage(socket, { twin: { host: remoteHostOf(twin.socket), ageMs } });
    // a running process acknowledges the refusal. On a stale connection from an ended process, the read throws
    await readMessage(socket, handshakeTimeoutMs);
    this.#options.onCopy(host);
  }

  async #listen(socket: TLSSocket, isDialed: boolean, hello: Record<string, unknown>): Promise<void> {
    const startedMs = systemClock.monotonicMs() - (Number(hello['ageMs']) || 0);
    const channel: Channel = {
      socket,
      isDialed,
      path: pathOf(socket),
      run: hello['run'],
      startedMs,
      missedTicks: 0,
      echoed: 0,
    };
    try {
      const twin = await this.#twinOf(channel);
      if (twin !== undefined) return await this.#refuse(socket, twin);
      if (this.#isStopped) return;
      if (!isDialed) sendMessage(socket, this.#hello());
      if ('twin' in hello) this.#send(channel, {}); // acknowledges that we were refused as a twin
      this.#options.onNews(hello);
      if (typeof hello['epoch'] !== 'string' || this.#isStopped) return;
      this.#add(channel, hello['epoch']);
      this.#send(channel, this.#options.news()); // `tell` skipped this channel during the handshake
      while (this.#channels.has(channel)) {
        channel.missedTicks = 0;
        this.#updatePresence();
        const message = await readMessage(socket);
        if ('challenge' in message) this.#send(channel, { echo: message['challenge'] });
        if ('echo' in message) channel.echoed = Number(message['echo']);
        if ('table' in message || 'twin' in message) this.#options.onNews(message);
        // a failed call-back can be ignored, because the other side times out and reports its own error
        if ('callBack' in message && isDialed) this.#answerCallBack(socket, message['callBack']).catch(() => {});
      }
    } catch (error) {
      if (this.#channels.delete(channel)) this.#updatePresence(messageOf(error));
      else this.#noteTrouble(error);
    } finally {
      socket.destroy();
      this.#channels.delete(channel);
      this.#updatePresence();
    }
  }

  #callBack(channel: Channel): Promise<TLSSocket> {
    return new Promise((resolve, reject) => {
      if (this.#callBacks.size >= callBacksMax) throw new Error('too many streams are waiting for it to call back');
      const id = newSecret();
      const settle = (socket: TLSSocket | undefined): void => {
        cancel();
        this.#callBacks.delete(id);
        if (socket === undefined) reject(new Error('it does not call back'));
        else resolve(socket);
      };
      const cancel = systemClock.after(handshakeTimeoutMs, () => settle(undefined));
      this.#callBacks.set(id, settle);
      this.#send(channel, { callBack: id });
    });
  }

  async #answerCallBack({ remoteAddress }: Socket, id: unknown): Promise<void> {
    const socket = await this.#options.dial(remoteAddress);
    if (!this.#keep(socket)) return;
    sendMessage(socket, { service: 'call-back', id });
    this.#options.serve(socket, await readMessage(socket, handshakeTimeoutMs));
  }
}
