import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, createWriteStream, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { sleep, systemClock } from '../base/clock.ts';
import { freePorts } from '../e2e/testing/ports.ts';
import { StoreClient } from './store-client.ts';

export type Peer = 'kuorum' | 'etcd';

export interface StoreMember {
  readonly name: string;
  readonly clientUrl: string;
  readonly client: StoreClient;
  readonly logFile: string;
  process: ChildProcess;
}

/** Long enough for a busy machine. */
const startTimeoutMs = 180_000;
const pollMs = 20;
const root = join(dirname(fileURLToPath(import.meta.url)), '..');

/** The members of one store cluster, each in its own process, with default settings and a temporary folder. */
export class StoreProcesses {
  readonly peer: Peer;
  readonly folder = mkdtempSync(join(tmpdir(), 'kuorum-store-'));
  readonly members: StoreMember[] = [];
  readonly #copy: string | undefined;
  readonly #flags = new Map<string, string[]>();
  readonly #env: Readonly<Record<string, string>>;
  readonly #etcd: string;

  private constructor(peer: Peer, env: Readonly<Record<string, string>>, etcd: string) {
    this.peer = peer;
    this.#env = env;
    this.#etcd = etcd;
    if (peer === 'etcd') return;
    // a copy, so that a build during the run does not change the measured program
    const cache = join(root, 'node_modules', '.cache');
    mkdirSync(cache, { recursive: true });
    this.#copy = mkdtempSync(join(cache, 'bench-'));
    for (const part of ['bin', 'dist']) cpSync(join(root, part), join(this.#copy, part), { recursive: true });
  }

  /** `etcd` is the path of etcd's program. By default, it is the one in PATH. */
  static async start(
    peer: Peer,
    size: number,
    env: Readonly<Record<string, string>> = {},
    etcd = 'etcd',
  ): Promise<StoreProcesses> {
    const group = new StoreProcesses(peer, env, etcd);
    // ports outside the kernel's own range stay free while a member is down
    const ports = await freePorts(2 * size);
    const url = (i: number): string => `http://127.0.0.1:${ports[i]}`;
    const names = Array.from({ length: size }, (_, i) => `m${i + 1}`);
    const cluster = names.map((name, i) => `${name}=${url(i)}`).join(',');
    for (const [i, name] of names.entries()) {
      const clientUrl = url(size + i);
      const flags = {
        name,
        'data-dir': join(group.folder, name),
        'listen-client-urls': clientUrl,
        'advertise-client-urls': clientUrl,
        'listen-peer-urls': url(i),
        'initial-advertise-peer-urls': url(i),
        'initial-cluster': cluster,
      };
      group.#flags.set(
        name,
        Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`),
      );
      const logFile = join(group.folder, `${name}.log`);
      const process = group.#spawn(name, logFile);
      group.members.push({ name, clientUrl, client: new StoreClient(clientUrl), logFile, process });
    }
    try {
      await group.healthy();
    } catch (error) {
      await group.stop(true);
      throw error;
    }
    return group;
  }

  #spawn(name: string, logFile: string): ChildProcess {
    const flags = this.#flags.get(name) ?? [];
    return this.#copy === undefined
      ? this.spawn(this.#etcd, flags, logFile)
      : this.spawn(process.execPath, [join(this.#copy, 'bin', 'run-bundle.cjs'), 'etcd', ...flags], logFile);
  }

  /** Starts a process with the members' environment. The caller must end it. */
  spawn(file: string, args: readonly string[], logFile: string): ChildProcess {
    const env = { UV_THREADPOOL_SIZE: '8', GRPC_VERBOSITY: 'NONE', ...process.env, ...this.#env };
    const child = spawn(file, args, { stdio: ['ignore', 'ignore', 'pipe'], env });
    child.stderr?.pipe(createWriteStream(logFile, { flags: 'a' }));
    return child;
  }

  async signal(member: StoreMember, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const exit = once(member.process, 'exit');
    member.process.kill(signal);
    await exit;
  }

  restart(member: StoreMember): void {
    member.process = this.#spawn(member.name, member.logFile);
  }

  /** Sets a fault point of one of our members. The group needs GOFAIL_HTTP in its environment. */
  async arm({ name }: StoreMember, point: string, term: string): Promise<void> {
    const address = readFileSync(join(this.folder, name, 'fault-points.addr'), 'utf8').trim();
    const answer = await fetch(`http://${address}/${point}`, { method: 'PUT', body: term });
    if (!answer.ok) throw new Error(`arming ${point} of ${name}: ${answer.status} ${await answer.text()}`);
  }

  /** Returns the leader of all members that answer. Undefined if they disagree. */
  async leader(): Promise<StoreMember | undefined> {
    const answers = await Promise.all(this.members.map((member) => member.client.status().catch(() => undefined)));
    const leaders = new Set(answers.map((answer) => answer?.leader ?? 0n));
    const [id] = leaders;
    if (leaders.size !== 1 || id === undefined || id === 0n) return undefined;
    return this.members[answers.findIndex((answer) => answer?.header?.memberId === id)];
  }

  /** Waits until all members answer, follow one leader and have applied the same entries. */
  async healthy(timeoutMs = startTimeoutMs): Promise<StoreMember> {
    const deadline = systemClock.monotonicMs() + timeoutMs;
    for (; systemClock.monotonicMs() < deadline; await sleep(pollMs)) {
      const ended = this.members.find(({ process }) => process.exitCode !== null);
      if (ended !== undefined) throw new Error(`${ended.name} has ended: ${readFileSync(ended.logFile, 'utf8')}`);
      const leader = await this.leader();
      if (leader === undefined) continue;
      const answers = await Promise.all(this.members.map((member) => member.client.status().catch(() => undefined)));
      const applied = answers.map((answer) => answer?.raftAppliedIndex ?? 0);
      if (Math.max(...applied) - Math.min(...applied) < 100) return leader;
    }
    throw new Error(`the cluster is not healthy after ${timeoutMs} ms; logs in ${this.folder}`);
  }

  /** Returns a member's JSON log lines since a time in milliseconds of the wall clock. */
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

  async stop(keepLogs = false): Promise<void> {
    for (const { client } of this.members) client.close();
    await Promise.all(
      this.members
        .filter(({ process }) => process.exitCode === null && process.signalCode === null)
        .map((member) => this.signal(member, 'SIGKILL')),
    );
    if (!keepLogs) rmSync(this.folder, { recursive: true, force: true });
    if (this.#copy !== undefined) rmSync(this.#copy, { recursive: true, force: true });
  }
}
