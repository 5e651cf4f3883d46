/**
 * Machines for tests: each has its own namespaces (network, mount, PID), folder and non-root user. A virtual switch in
 * another namespace connects them to each other, and to nothing else. Creating them needs root.
 */
import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { sleep } from '../../base/clock.ts';
import { childrenOf } from '../../base/system/process-table.ts';
import { searchPath } from '../../base/system/programs.ts';
import { otherSystemSkipReason } from '../systems/other-system.ts';
import type { Outcome } from '../../testing/local-cluster.ts';

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const env = { PATH: searchPath() };
const timeoutMs = 300_000;
const pauseMsMin = 500;
const pauseMsMax = 4000;

/** Returns tap's `skip` option for tests that need these machines: the reason, or false. */
export const machinesSkipReason = (): false | string =>
  process.getuid?.() === 0 ? otherSystemSkipReason() : 'needs root';

const inNetwork = (pid: number, line: string): void =>
  void execFileSync('nsenter', ['-t', String(pid), '-n', 'sh', '-ec', line], { env });

async function started(words: readonly string[]): Promise<ChildProcess> {
  const child = spawn('unshare', words, { env });
  const complaint = text(child.stderr);
  await Promise.race([once(child.stdout, 'data'), once(child, 'exit')]);
  if (child.exitCode !== null) throw new Error(`unshare ${words.join(' ')} failed: ${await complaint}`);
  return child;
}

export class TestMachine {
  readonly name: string;
  /** its home directory, as a path on the host */
  readonly home: string;
  /** its IP address, from a range reserved for documentation (RFC 5737) */
  address: string;
  /** if true, `run`, `ok` and `until` run commands as root instead of the machine's user */
  isRoot = false;
  readonly #folder: string;
  readonly #id: number;
  readonly #switch: number;
  #unshare: ChildProcess | undefined;
  #init = 0;
  #boots = 0;

  constructor(name: string, number: number, folder: string, switchPid: number) {
    this.name = name;
    this.#folder = folder;
    this.#id = 61_200 + number;
    this.#switch = switchPid;
    this.home = join(folder, name);
    this.address = `198.51.100.${number}`;
  }

  /** The PID of the machine's init process, which is the target for `nsenter`. */
  get pid(): number {
    return this.#init;
  }

  /**
   * The name of the veth link. It differs for each boot, because the kernel removes the previous link asynchronously.
   */
  get #cable(): string {
    return `${this.name}-${this.#boots}`;
  }

  async boot(): Promise<void> {
    const namespaces = ['--mount', '--net', '--uts', '--pid', '--fork', '--kill-child', '--mount-proc'];
    const script = [here('test-machine.sh'), this.#folder, this.name, String(this.#id), here('../..')];
    mkdirSync(this.#folder, { recursive: true });
    this.#unshare = await started([...namespaces, 'bash', ...script]);
    this.#init = childrenOf(this.#unshare.pid!)[0]!;
    this.#boots++;
    const cable = `link add ${this.#cable} up master switch type veth peer name eth0 netns ${this.#init}`;
    inNetwork(this.#switch, `ip ${cable}`);
    const hardware = `02:00:00:00:00:${this.#id % 100}`;
    this.asRoot(`ip link set eth0 address ${hardware} up; ip address add ${this.address}/24 dev eth0`);
  }

  /** Kills all processes at once. The other machines are not notified. */
  async powerCut(): Promise<void> {
    const unshare = this.#unshare;
    if (unshare === undefined) return;
    this.silence();
    this.#unshare = undefined;
    process.kill(this.#init, 'SIGKILL');
    await once(unshare, 'exit');
  }

  /** Makes the switch drop the machine's packets. The machine does not notice. */
  silence(): void {
    inNetwork(this.#switch, `ip link set ${this.#cable} nomaster`);
  }

  reconnect(): void {
    inNetwork(this.#switch, `ip link set ${this.#cable} master switch`);
  }

  /** Suspends all processes and drops the machine's packets, like a closed laptop. */
  sleep(): void {
    this.silence();
    this.#signalAll('STOP');
  }

  wake(): void {
    this.reconnect();
    this.#signalAll('CONT');
  }

  changeAddress(address: string): void {
    this.address = address;
    this.asRoot(`ip address flush dev eth0 scope global; ip address add ${address}/24 dev eth0`);
  }

  /** Replaces the rules for incoming packets. They use nft syntax. */
  firewall(...rules: readonly string[]): void {
    const chain = `chain arriving { type filter hook input priority 0; iif lo accept; ${rules.map((rule) => `${rule};`).join(' ')} }`;
    this.asRoot(`nft 'table inet test; delete table inet test; table inet test { ${chain}; }'`);
  }

  /** Runs a shell command as root in the machine's network namespace. */
  asRoot(line: string): void {
    inNetwork(this.#init, line);
  }

  /** The arguments of `nsenter` that run a shell command as the machine's user, in the home directory. */
  words(line: string): string[] {
    const id = String(this.isRoot ? 0 : this.#id);
    const home = `/home/${this.name}`;
    const user = ['setpriv', '--reuid', id, '--regid', id, '--clear-groups', 'env', '-i', '-C', home];
    const path = `PATH=${home}/bin:/usr/local/bin:/usr/bin:/bin`;
    const variables = [`HOME=${home}`, `USER=${this.name}`, path, `KUBECONFIG=${home}/.kuorum/kubeconfig`];
    return ['-t', String(this.#init), '-m', '-n', '-u', '-p', ...user, ...variables, 'bash', '-c', line];
  }

  /** Runs a shell command on the machine. Does not throw if the command fails. */
  run(line: string, input = ''): Promise<Outcome> {
    return new Promise((resolve) => {
      const options = { env, timeout: timeoutMs, maxBuffer: 64 * 1024 * 1024 };
      const child = execFile('nsenter', this.words(line), options, (error, stdout, stderr) =>
        resolve({ code: error === null ? 0 : Number(error.code) || 1, stdout, stderr }),
      );
      child.stdin?.on('error', () => {}).end(input);
    });
  }

  /** Runs a shell command and returns its trimmed output. Throws if it fails. */
  async ok(line: string, input = ''): Promise<string> {
    const { code, stdout, stderr } = await this.run(line, input);
    if (code !== 0) throw new Error(`${this.name}$ ${line}: exit code ${code}\n${stdout}${stderr}`);
    return stdout.trim();
  }

  /** Repeats a shell command until its output matches, and returns the output. */
  async until(line: string, expected: RegExp): Promise<string> {
    const startMs = Date.now();
    for (;;) {
      const { stdout, stderr } = await this.run(line);
      if (expected.test(stdout)) return stdout.trim();
      const waitedMs = Date.now() - startMs;
      if (waitedMs > timeoutMs)
        throw new Error(`${this.name}$ ${line} never printed ${expected}, but ${stdout}${stderr}`);
      // poll less often in a long wait, because each try takes CPU time from the machines
      await sleep(Math.min(pauseMsMax, pauseMsMin + waitedMs / 4));
    }
  }

  #signalAll(signal: string): void {
    execFileSync('nsenter', ['-t', String(this.#init), '-p', 'sh', '-c', `kill -${signal} -1`], { env });
  }
}

export interface TestMachines<Name extends string> {
  readonly machines: Readonly<Record<Name, TestMachine>>;
  /** contains the machines' folders */
  readonly folder: string;
  /** powers all machines off */
  readonly powerOff: () => Promise<void>;
  /** stops all machines, and deletes their folders */
  readonly stop: () => Promise<void>;
}

export async function startMachines<Name extends string>(...names: readonly Name[]): Promise<TestMachines<Name>> {
  execFileSync(process.execPath, [here('../../tools/build.mjs')]); // the machines' users cannot write dist/
  const folder = mkdtempSync('/var/tmp/kuorum-machines.');
  const hub = await started(['--net', 'sh', '-ec', 'ip link add switch up type bridge; echo; exec cat']);
  const all = names.map((name, i) => new TestMachine(name, i + 1, join(folder, name), hub.pid!));
  const powerOff = async (): Promise<void> => {
    await Promise.all(all.map((machine) => machine.powerCut()));
    hub.kill();
  };
  const stop = async (): Promise<void> => {
    await powerOff();
    rmSync(folder, { recursive: true, force: true });
  };
  for (const machine of all) await machine.boot();
  const machines = Object.fromEntries(all.map((each) => [each.name, each])) as Record<Name, TestMachine>;
  return { machines, folder, powerOff, stop };
}
