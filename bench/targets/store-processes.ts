import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClientPem } from '../../base/crypto/client-pem.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { UserError } from '../../base/user-error.ts';
import { onReservedPorts } from '../../cluster/cluster.ts';
import { layoutOf, parseClusterConfig } from '../../cluster/files.ts';
import { createCa, issueCertificate } from '../../base/crypto/certificate.ts';
import { componentEnvironment } from '../../cluster/process.ts';
import { StoreClient, type StoreAccess } from './store-client.ts';
import { ownProgram } from '../../base/own-program.ts';

export type StoreKind = 'kuorum' | 'etcd';

export interface StoreMember {
  readonly name: string;
  readonly clientUrl: string;
  readonly client: StoreClient;
  readonly logFile: string;
  process: ChildProcess;
}

export interface StoreOptions {
  /** the etcd binary; by default the one in PATH */
  readonly etcd?: string | undefined;
  /** true for mutual TLS on the client port and between the members */
  readonly hasTls?: boolean;
  readonly env?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal | undefined;
}

/** Long enough for a busy machine. */
const startTimeoutMs = 180_000;
const pollMs = 20;
const certificateDays = 2;
const linesShown = 5;

/**
 * Writes a CA and one certificate for all members and clients. Returns the certificate, and the etcd flags that use it.
 */
async function writeCertificates(folder: string): Promise<{ tls: ClientPem; flags: string[] }> {
  const ca = await createCa('bench-ca', certificateDays);
  const subject = { commonName: 'bench', names: ['127.0.0.1'], usages: ['client', 'server'] } as const;
  const { cert, key } = await issueCertificate(ca, subject, certificateDays);
  const files = Object.entries({ 'cert-file': cert, 'key-file': key, 'trusted-ca-file': ca.cert });
  for (const [name, pem] of files) writeFileSync(join(folder, name), pem, { mode: 0o600 });
  const flags = ['client-cert-auth', ...files.map(([name]) => `${name}=${join(folder, name)}`)];
  return { tls: { ca: ca.cert, cert, key }, flags: flags.flatMap((flag) => [`--${flag}`, `--peer-${flag}`]) };
}

const isRunning = ({ process }: StoreMember): boolean => process.exitCode === null && process.signalCode === null;

/** The members of one store cluster, each in its own process, with default settings and a temporary folder. */
export class StoreProcesses {
  readonly kind: StoreKind;
  readonly folder = mkdtempSync(join(tmpdir(), 'kuorum-bench-'));
  readonly members: StoreMember[] = [];
  access: StoreAccess = {};
  readonly #flags = new Map<string, string[]>();
  readonly #options: StoreOptions;

  private constructor(kind: StoreKind, options: StoreOptions) {
    this.kind = kind;
    this.#options = options;
  }

  static async start(kind: StoreKind, size: number, options: StoreOptions = {}): Promise<StoreProcesses> {
    const group = new StoreProcesses(kind, options);
    try {
      await group.#start(size);
      await group.healthy();
    } catch (error) {
      await group.stop();
      throw error;
    }
    return group;
  }

  async #start(size: number): Promise<void> {
    // these ports are outside the kernel's ephemeral range, so no connection takes one while its member is down
    const { replicas } = layoutOf(await onReservedPorts({ ...parseClusterConfig('', 'bench'), replicas: size }));
    const secure = this.#options.hasTls === true ? await writeCertificates(this.folder) : undefined;
    this.access = { tls: secure?.tls };
    const url = (port: number): string => `${secure ? 'https' : 'http'}://127.0.0.1:${port}`;
    for (const { name, clientPort, peerPort } of replicas) {
      const clientUrl = url(clientPort);
      this.#flags.set(name, [
        `--name=${name}`,
        `--data-dir=${join(this.folder, name)}`,
        `--listen-client-urls=${clientUrl}`,
        `--advertise-client-urls=${clientUrl}`,
        `--listen-peer-urls=${url(peerPort)}`,
        `--initial-advertise-peer-urls=${url(peerPort)}`,
        `--initial-cluster=${replicas.map((each) => `${each.name}=${url(each.peerPort)}`).join(',')}`,
        ...(secure?.flags ?? []),
      ]);
      const logFile = join(this.folder, `${name}.log`);
      const process = this.#spawn(name, logFile);
      await once(process, 'spawn');
      this.members.push({ name, clientUrl, client: new StoreClient(clientUrl, this.access), logFile, process });
    }
  }

  #spawn(name: string, logFile: string): ChildProcess {
    const flags = this.#flags.get(name) ?? [];
    if (this.kind === 'etcd') return this.spawn(this.#options.etcd ?? 'etcd', flags, logFile);
    const own = ownProgram();
    return this.spawn(process.execPath, [...own.flags, own.file, 'etcd', ...flags], logFile);
  }

  /** Starts a process with the same environment variables as the members. The caller must stop the process. */
  spawn(file: string, args: readonly string[], logFile: string): ChildProcess {
    // drop the user's ETCD_* variables, such as ETCD_DATA_DIR, because they are meant for another store.
    // ETCD_GRPC_SERVER stays: it chooses Kuorum's gRPC server
    const inherited = Object.entries(process.env).filter(([name]) => !/^ETCD_(?!GRPC_SERVER$)/.test(name));
    const env = { ...componentEnvironment, ...Object.fromEntries(inherited), ...this.#options.env };
    const log = openSync(logFile, 'a');
    const child = spawn(file, args, { stdio: ['ignore', 'ignore', log], env });
    closeSync(log);
    return child;
  }

  async signal(member: StoreMember, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    if (!isRunning(member)) return;
    const exit = once(member.process, 'exit');
    member.process.kill(signal);
    await exit;
  }

  restart(member: StoreMember): void {
    member.process = this.#spawn(member.name, member.logFile);
  }

  /** Arms a failpoint in a Kuorum member. The members must have been started with GOFAIL_HTTP in `options.env`. */
  async arm({ name }: StoreMember, point: string, term: string): Promise<void> {
    const address = readFileSync(join(this.folder, name, 'fault-points.addr'), 'utf8').trim();
    const answer = await fetch(`http://${address}/${point}`, { method: 'PUT', body: term });
    if (!answer.ok) throw new Error(`arming ${point} of ${name}: ${answer.status} ${await answer.text()}`);
  }

  /** Returns the leader that all members report. Undefined if they disagree, or if one does not respond. */
  async leader(): Promise<StoreMember | undefined> {
    const answers = await Promise.all(this.members.map((member) => member.client.status().catch(() => undefined)));
    const leaders = new Set(answers.map((answer) => answer?.leader ?? 0n));
    const [id] = leaders;
    if (leaders.size !== 1 || id === undefined || id === 0n) return undefined;
    return this.members[answers.findIndex((answer) => answer?.header?.memberId === id)];
  }

  /**
   * Waits until all members answer, follow one leader and are within 100 applied entries of each other. Returns the
   * leader.
   */
  async healthy(timeoutMs = startTimeoutMs): Promise<StoreMember> {
    const deadline = systemClock.monotonicMs() + timeoutMs;
    for (; systemClock.monotonicMs() < deadline; await sleep(pollMs)) {
      this.#options.signal?.throwIfAborted();
      const ended = this.members.find((member) => !isRunning(member));
      if (ended !== undefined) {
        const lines = readFileSync(ended.logFile, 'utf8').trimEnd().split('\n').slice(-linesShown);
        throw new UserError(`${ended.name} of ${this.kind} has exited. Its last log lines:\n${lines.join('\n')}`);
      }
      const leader = await this.leader();
      if (leader === undefined) continue;
      const answers = await Promise.all(this.members.map((member) => member.client.status().catch(() => undefined)));
      const applied = answers.map((answer) => answer?.raftAppliedIndex ?? 0);
      if (Math.max(...applied) - Math.min(...applied) < 100) return leader;
    }
    throw new UserError(`the members of ${this.kind} have no common leader after ${timeoutMs / 1000} s`);
  }

  /** Returns the JSON lines that a member has logged since `sinceMs`, a wall-clock time. */
  logSince({ logFile }: StoreMember, sinceMs: number): { atMs: number; msg: string; [field: string]: unknown }[] {
    const text = readFileSync(logFile, 'utf8');
    return text
      .slice(0, text.lastIndexOf('\n') + 1) // the last line may be incomplete
      .split('\n')
      .filter((line) => line.startsWith('{'))
      .map((line) => JSON.parse(line) as { time: string; msg: string })
      .map((line) => ({ ...line, atMs: Date.parse(line.time) }))
      .filter(({ atMs }) => atMs >= sinceMs);
  }

  async stop(): Promise<void> {
    for (const { client } of this.members) client.close();
    await Promise.all(this.members.map((member) => this.signal(member, 'SIGKILL')));
    rmSync(this.folder, { recursive: true, force: true });
  }
}
