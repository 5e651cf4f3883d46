import type { Socket as UdpSocket } from 'node:dgram';
import { writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { systemClock } from '../../base/clock.ts';
import type { Log } from '../../base/log.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import {
  haltFileOf,
  isRecoveredFrom,
  linkFileOf,
  otherMachines,
  ownMachine,
  removedText,
  saveTable,
} from '../state/config/machine-table.ts';
import type { Machine, MachineTable, Machines } from '../state/config/machine-table.ts';
import {
  hostsOf,
  interfaceHosts,
  isAddresses,
  mergeAddresses,
  readAddressFile,
  writeAddressFile,
} from './addresses.ts';
import type { Address, AddressFile } from './addresses.ts';
import { isOutvoted, yieldsToDuplicate } from './conflicts.ts';
import { newSecret, type Identity } from './identity.ts';
import { answerSearches } from './local-search.ts';
import { readAnswer, sendMessage } from './messages.ts';
import { RemoteMachine, remoteHostOf } from './remote-machine.ts';
import { silentTicks } from './presence.ts';
import { dialMachine, openPort, type Port } from './port.ts';
import { checked, isCount, isHost, isMachineName, isTable, machinesMax } from './shapes.ts';
import { copyText, findOriginal, noteCopy } from './twins.ts';

export type OpeningMessage = Record<string, unknown>;
export type Request = { readonly service: string } & OpeningMessage;

export interface LinkOptions {
  readonly dataDir: string;
  readonly identity: Identity;
  readonly table: Machines;
  /** the time after which a machine that sends nothing counts as silent */
  readonly silentMs: number;
  readonly log: Log;
  /** if set, the only address that this machine uses; by default it uses the addresses of all its network interfaces */
  readonly host?: string;
  hasVxlan?(): boolean;
  /** serves a stream opened by a machine in the table */
  serve(socket: Socket, from: Machine, opening: OpeningMessage): void;
  /** serves a stream opened by a client whose key is not in the table */
  serveStranger(socket: Socket, key: string, opening: OpeningMessage): void;
  /** true if at least one of this machine's replicas is running */
  hasVote?(): boolean;
  /** called repeatedly while another machine claims that `kuorum recover` has removed this machine */
  onRecovered?(sender: Machine, agoMs: number): void;
  /** called when `kuorum recover` has dropped machine `name` as lost, but that machine reports that it still serves */
  onOverruled?(name: string): void;
  /** called when the table has changed, or a machine has started or stopped answering */
  onChange(): void;
}

const dialMs = 4000;
const interfacePollMs = 2000;
const saveRetryMs = 2000;

export const addressFileOf = (dataDir: string): string => linkFileOf(dataDir, 'addresses.json');

/** Keeps this machine connected to all others in the table of machines, and saves that table and their addresses. */
export class Link {
  readonly #options: LinkOptions;
  readonly #remotes = new Map<string, RemoteMachine>();
  /** a random id that distinguishes this process from a twin (a copy of this machine with the same key) */
  readonly #run = newSecret();
  readonly #startedMs = systemClock.monotonicMs();
  #table: Machines;
  #file: AddressFile;
  #port: Port | undefined;
  /** the UDP socket that answers `kuorum machine find`; open only while at least one other machine is unreachable */
  #searchPort: UdpSocket | undefined;
  /** the files whose last write has failed, as on a full disk */
  readonly #unsaved = new Set<'table' | 'addresses'>();
  #cancels: (() => void)[] = [];

  constructor(options: LinkOptions) {
    const path = addressFileOf(options.dataDir);
    const file = readAddressFile(path);
    if (file === undefined) throw new UserError(`${path} is missing`);
    this.#options = options;
    this.#table = options.table;
    this.#file = file;
  }

  get table(): Machines {
    return this.#table;
  }

  get addresses(): readonly Address[] {
    return this.#file.addresses;
  }

  get ageMs(): number {
    return Math.round(systemClock.monotonicMs() - this.#startedMs);
  }

  async start(): Promise<void> {
    const { identity, host, silentMs } = this.#options;
    const original = host === undefined ? await findOriginal(identity, this.#file) : undefined;
    if (original !== undefined) throw new UserError(this.halt(copyText(this.#name, original)));
    this.#port = await openPort({
      identity,
      host,
      port: this.#file.port,
      isKnown: (key) => this.#remotes.has(key),
      accept: (socket, key, opening) => this.#accept(socket, key, opening),
      onFault: (key, error) => this.logFault({ key }, error),
    });
    this.learn([]);
    this.#followTable();
    const tick = (): void => this.#remotes.forEach((remote) => remote.tick());
    const followRemotes = (): void =>
      this.#setSearchable(host === undefined && [...this.#remotes.values()].some(({ isUp }) => !isUp));
    this.#cancels = [
      systemClock.every(this.#tickMs(silentMs), tick),
      systemClock.every(interfacePollMs, () => this.learn([])),
      systemClock.every(interfacePollMs, followRemotes),
      systemClock.every(saveRetryMs, () => this.#retrySaves()),
    ];
    tick();
  }

  stop(): void {
    for (const cancel of this.#cancels) cancel();
    this.#port?.stop();
    this.#setSearchable(false);
    for (const remote of this.#remotes.values()) remote.stop();
  }

  /** Ends all connections, and records why this machine must stay down. Returns `why`. */
  halt(why: string): string {
    this.stop();
    const { dataDir, log } = this.#options;
    try {
      writeWholeSync(haltFileOf(dataDir), `${why}\n`);
    } catch (error) {
      // an empty file fits on a full disk, and also makes the machine stop and stay down
      writeFileSync(haltFileOf(dataDir), '', { flag: 'a', mode: 0o600 });
      log.error({ error: messageOf(error) }, why);
    }
    return why;
  }

  /**
   * `kuorum recover` assumes that the majority is lost. This method tells a machine of the recovered cluster that the
   * assumption was wrong: the majority still serves.
   */
  async overrule({ key }: Machine): Promise<void> {
    const socket = await this.#dial(key);
    sendMessage(socket, { service: 'overrule', name: this.#name });
    socket.destroySoon();
  }

  /** True for this machine, and for others that answer. */
  isUp({ key }: Pick<Machine, 'key'>): boolean {
    return key === this.#table.own || this.#remotes.get(key)?.isUp === true;
  }

  /** Returns the local and the remote address of the newest connection to a machine, if there has been one. */
  pathTo({ key }: Machine): string[] {
    return this.#remotes.get(key)?.path.split(' ').filter(Boolean) ?? [];
  }

  /** Logs why this side has closed a connection with a machine, such as for an invalid message. */
  logFault({ key }: Pick<Machine, 'key'>, error: unknown): void {
    const name = this.#table.machines.find((machine) => machine.key === key)?.name ?? key;
    this.#options.log.warn({ machine: name }, `closed a connection with machine ${name}: ${messageOf(error)}`);
  }

  /** Opens a stream to a service of another machine. */
  async open({ key, name }: Machine, request: Request): Promise<Socket> {
    try {
      const remote = this.#remotes.get(key);
      if (remote === undefined) throw new Error('it is not in the cluster');
      return await remote.open(request);
    } catch (error) {
      throw new Error(`cannot reach machine ${name}: ${messageOf(error)}`, { cause: error });
    }
  }

  async call<T>(machine: Machine, request: Request, timeoutMs: number): Promise<T> {
    return readAnswer<T>(await this.open(machine, request), timeoutMs);
  }

  /**
   * Adopts a newer table, and forwards it to the other machines. Machines that are not in it are disconnected at once.
   */
  adopt({ id, version, machines, removed, recovery }: MachineTable): void {
    if (id !== this.#table.id || version <= this.#table.version) return;
    this.#table = { id, version, machines, removed, ...(recovery && { recovery }), own: this.#table.own };
    try {
      this.#save('table');
    } finally {
      this.#followTable(); // even if the save has failed
    }
  }

  /** Merges the addresses in `heard` into the known ones, rechecks our own, and sends changes to the other machines. */
  learn(heard: readonly Address[]): void {
    const { log } = this.#options;
    const hosts = this.#ownHosts();
    const port = this.#port?.port ?? this.#file.port;
    const own = { key: this.#table.own, hosts, port, ...(this.#options.hasVxlan?.() === true && { hasVxlan: true }) };
    // keep the addresses of machines that `kuorum recover` dropped: `kuorum status` checks that they are down
    const lost = this.#table.recovery?.lost.toReversed() ?? [];
    const keys = [...this.#table.machines.map(({ key }) => key), ...lost].slice(0, machinesMax);
    const addresses = mergeAddresses([...this.#file.addresses, ...heard], keys, own);
    if (isDeepStrictEqual(addresses, this.#file.addresses)) return;
    for (const each of addresses)
      if (!this.#file.addresses.includes(each)) this.#remotes.get(each.key)?.noteNewAddress();
    this.#file = { ...this.#file, addresses };
    for (const remote of this.#remotes.values()) remote.tell();
    try {
      this.#save('addresses');
    } catch (error) {
      log.warn({ error: messageOf(error) }, 'cannot save the addresses of the machines');
    }
  }

  /** Returns the last known hosts if the network interfaces cannot be listed, as when no file descriptor is free. */
  #ownHosts(): readonly string[] {
    const { host, log } = this.#options;
    try {
      return hostsOf(this.#file, host === undefined ? interfaceHosts() : [host]);
    } catch (error) {
      log.warn({ error: messageOf(error) }, 'cannot list the network interfaces');
      return this.addresses.find(({ key }) => key === this.#table.own)?.hosts ?? this.#file.named;
    }
  }

  #save(what: 'table' | 'addresses'): void {
    const { dataDir } = this.#options;
    this.#unsaved.add(what);
    if (what === 'table') saveTable(dataDir, this.#table);
    else writeAddressFile(addressFileOf(dataDir), this.#file);
    this.#unsaved.delete(what);
  }

  #retrySaves(): void {
    for (const what of this.#unsaved) {
      try {
        this.#save(what);
        this.#options.onChange(); // the listeners that proxy other machines are built from the saved table
      } catch (error) {
        this.#options.log.debug({ error: messageOf(error) }, `still cannot save the ${what} of the machines`);
      }
    }
  }

  get #name(): string {
    return ownMachine(this.#table)?.name ?? '';
  }

  #dial(key: string, host?: string): Promise<TLSSocket> {
    const { hosts = [], port = 0 } = this.addresses.find((each) => each.key === key) ?? {};
    return dialMachine(this.#options.identity, key, { hosts: host === undefined ? hosts : [host], port }, dialMs);
  }

  #setSearchable(isSearchable: boolean): void {
    if (isSearchable === (this.#searchPort !== undefined)) return;
    this.#searchPort?.close();
    this.#searchPort = isSearchable ? answerSearches(this.#table.own, this.#file.port) : undefined;
  }

  #tickMs(silentMs: number): number {
    return Math.max(20, Math.round(silentMs / silentTicks));
  }

  #followTable(): void {
    const others = ownMachine(this.#table) === undefined ? [] : otherMachines(this.#table);
    for (const [key, remote] of this.#remotes) {
      if (others.some((machine) => machine.key === key)) continue;
      this.#remotes.delete(key);
      remote.stop();
    }
    for (const machine of others)
      if (!this.#remotes.has(machine.key)) this.#remotes.set(machine.key, this.#remote(machine));
    for (const remote of this.#remotes.values()) remote.tell();
    this.#options.onChange();
  }

  #remote(machine: Machine): RemoteMachine {
    const { silentMs, log } = this.#options;
    const { key, name } = machine;
    return new RemoteMachine({
      tickMs: this.#tickMs(silentMs),
      dial: (host) => this.#dial(key, host),
      run: () => ({ run: this.#run, ageMs: this.ageMs }),
      news: () => ({ table: this.#table, addresses: this.addresses }),
      onNews: (news) => this.#handleNews(machine, news),
      onCopy: (host) => this.#noteCopy(name, host),
      serve: (socket, opening) => this.#options.serve(socket, machine, opening),
      onChange: (trouble) => {
        if (trouble === undefined) log.info({ machine: name }, `machine ${name} answers`);
        else log.warn({ machine: name }, `no connection to machine ${name}: ${trouble}`);
        this.#options.onChange();
      },
    });
  }

  #handleNews(sender: Machine, { table, addresses, isRemoved, recoveredAgoMs, twin }: OpeningMessage): void {
    if (twin !== undefined) return this.#handleTwin(twin as OpeningMessage);
    if (recoveredAgoMs !== undefined) return this.#options.onRecovered?.(sender, checked(isCount, recoveredAgoMs));
    // only machines with replicas decide on cluster membership
    const decides = sender.replicas.length > 0;
    const works = (machine: Machine): boolean =>
      machine.key === this.#table.own ? this.#options.hasVote?.() === true : this.isUp(machine);
    if (isRemoved === true) return decides && !isOutvoted(this.#table, sender, works) ? this.#leaveTable() : undefined;
    if (decides) {
      const heard = checked(isTable, table);
      if (isRecoveredFrom(this.#table, heard) && isOutvoted(this.#table, sender, works)) {
        throw new Error('it split off with `kuorum recover`, but a majority still works without it');
      }
      this.adopt(heard);
    }
    this.learn(checked(isAddresses, addresses));
  }

  #handleTwin({ host, ageMs }: OpeningMessage): void {
    const isAccepted = [...this.#remotes.values()].some(({ isUp }) => isUp);
    if (!yieldsToDuplicate({ ownAgeMs: this.ageMs, twinAgeMs: checked(isCount, ageMs), isAccepted })) return;
    this.halt(copyText(this.#name, checked(isHost, host)));
  }

  #noteCopy(name: string, host: string): void {
    this.#options.log.warn({ machine: name }, `refused a copy of machine ${name} at ${host}`);
    noteCopy(this.#options.dataDir, name, host);
  }

  #leaveTable(): void {
    this.adopt({ ...this.#table, version: this.#table.version + 1, machines: otherMachines(this.#table) });
  }

  #accept(socket: TLSSocket, key: string, opening: OpeningMessage): void {
    const remote = this.#remotes.get(key);
    if (remote !== undefined) return remote.accept(socket, opening);
    const { own, removed, recovery } = this.#table;
    const { service } = opening;
    if (key === own && service === 'copy') this.#noteCopy(this.#name, remoteHostOf(socket));
    else if (!removed.includes(key)) return this.#options.serveStranger(socket, key, opening);
    else if (service === 'status') sendMessage(socket, { refusal: removedText });
    else if (recovery?.lost.includes(key) !== true) {
      if (service === 'channel') sendMessage(socket, { isRemoved: true });
    } else if (service === 'overrule') this.#options.onOverruled?.(checked(isMachineName, opening['name']));
    else if (service === 'channel') {
      // do not send `isRemoved`: a machine with an older Kuorum would stop, even if it still serves with a majority
      sendMessage(socket, { recoveredAgoMs: Math.max(0, Math.round(systemClock.nowMs() - recovery.atMs)) });
    }
    socket.destroySoon();
  }
}
