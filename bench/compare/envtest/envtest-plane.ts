import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { get } from 'node:http';
import { join } from 'node:path';
import { sleep, systemClock } from '../../../base/clock.ts';
import { freePort } from '../../../testing/ports.ts';
import { CertificateFolder } from '../../../e2e/testing/store-certificates.ts';
import { cpuSeconds, shareBytes } from '../../load/process-usage.ts';

/** envtest waits this long between two questions. */
const healthPollMs = 100;
const namespacePollMs = 50;
const startTimeoutMs = 120_000;

export interface Programs {
  readonly apiserver: string;
  readonly etcd: string;
  /** flags that only the real kube-apiserver needs here */
  readonly apiserverFlags: readonly string[];
}

/** The files that envtest writes for each control plane. */
export interface PlaneFiles {
  readonly pki: CertificateFolder;
  readonly client: { readonly cert: string; readonly key: string };
}

export async function writeFiles(folder: string): Promise<PlaneFiles> {
  const pki = await CertificateFolder.create(folder, 'envtest');
  await pki.issue('apiserver', { commonName: 'localhost', names: ['127.0.0.1', 'localhost'], usages: ['server'] });
  const client = await pki.issue('client', {
    commonName: 'admin',
    organizations: ['system:masters'],
    usages: ['client'],
  });
  const { privateKey, publicKey } = generateKeyPairSync('rsa', {
    modulusLength: 2048,
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    publicKeyEncoding: { type: 'spki', format: 'pem' },
  });
  writeFileSync(pki.path('sa.key'), privateKey, { mode: 0o600 });
  writeFileSync(pki.path('sa.crt'), publicKey);
  return { pki, client };
}

/** Returns the status of an answer, or 0 if there is none. */
const etcdHealth = (port: number): Promise<number> =>
  new Promise((resolve) => {
    get({ host: '127.0.0.1', port, path: '/health', agent: false }, (answer) => {
      answer.resume();
      resolve(answer.statusCode ?? 0);
    }).once('error', () => resolve(0));
  });

const apiStatus = (port: number, path: string, { pki, client }: PlaneFiles): Promise<number> =>
  new Promise((resolve) => {
    const question = request({ host: '127.0.0.1', port, path, agent: false, ca: pki.ca, ...client }, (answer) => {
      answer.resume();
      resolve(answer.statusCode ?? 0);
    });
    question.once('error', () => resolve(0)).end();
  });

/** etcd and an API server, started and stopped the way controller-runtime's envtest does. */
export class EnvtestPlane {
  readonly #programs: Programs;
  readonly #folder: string;
  readonly #files: PlaneFiles;
  readonly #processes: ChildProcess[] = [];

  constructor(programs: Programs, folder: string, files: PlaneFiles) {
    this.#programs = programs;
    this.#folder = folder;
    this.#files = files;
    mkdirSync(folder, { recursive: true });
  }

  /** Resolves with the address of the API. */
  async start(): Promise<string> {
    const etcdPort = await freePort();
    const peerPort = await freePort();
    const port = await freePort();
    const etcdUrl = `http://127.0.0.1:${etcdPort}`;
    await this.#launch(
      this.#programs.etcd,
      [
        `--listen-peer-urls=http://127.0.0.1:${peerPort}`,
        `--data-dir=${join(this.#folder, 'etcd')}`,
        `--advertise-client-urls=${etcdUrl}`,
        `--listen-client-urls=${etcdUrl}`,
        '--unsafe-no-fsync=true',
      ],
      () => etcdHealth(etcdPort),
    );
    const { pki } = this.#files;
    await this.#launch(
      this.#programs.apiserver,
      [
        `--etcd-servers=${etcdUrl}`,
        `--client-ca-file=${pki.path('ca.crt')}`,
        `--cert-dir=${pki.folder}`,
        `--secure-port=${port}`,
        '--bind-address=127.0.0.1',
        `--service-account-issuer=https://127.0.0.1:${port}/`,
        `--service-account-key-file=${pki.path('sa.crt')}`,
        `--service-account-signing-key-file=${pki.path('sa.key')}`,
        '--service-cluster-ip-range=10.0.0.0/24',
        '--disable-admission-plugins=ServiceAccount',
        '--authorization-mode=RBAC',
        '--allow-privileged=true',
        ...this.#programs.apiserverFlags,
      ],
      () => apiStatus(port, '/healthz', this.#files),
    );
    const namespace = '/api/v1/namespaces/default';
    await this.#until(namespacePollMs, () => apiStatus(port, namespace, this.#files));
    return `https://127.0.0.1:${port}`;
  }

  /** envtest first asks for the help text, to find out which flags there are. */
  async #launch(program: string, flags: readonly string[], status: () => Promise<number>): Promise<void> {
    spawnSync(program, ['--help']);
    const log = openSync(join(this.#folder, `${this.#processes.length}.log`), 'a');
    this.#processes.push(spawn(program, flags, { stdio: ['ignore', log, log], cwd: this.#folder }));
    await this.#until(healthPollMs, status);
  }

  async #until(pollMs: number, status: () => Promise<number>): Promise<void> {
    const endMs = systemClock.monotonicMs() + startTimeoutMs;
    while ((await status()) !== 200) {
      const dead = this.#processes.findIndex(({ exitCode }) => exitCode !== null);
      if (dead !== -1) throw new Error(readFileSync(join(this.#folder, `${dead}.log`), 'utf8').slice(-2000));
      if (systemClock.monotonicMs() > endMs) throw new Error(`not ready after ${startTimeoutMs} ms`);
      await sleep(pollMs);
    }
  }

  #sum(of: (pid: number) => number): number {
    return this.#processes.reduce((sum, { pid }) => sum + of(pid!), 0);
  }

  cpuSeconds(): number {
    return this.#sum(cpuSeconds);
  }

  memoryMB(): number {
    return this.#sum(shareBytes) / 1e6;
  }

  async stop(): Promise<void> {
    while (this.#processes.length > 0) {
      const process = this.#processes.pop()!;
      if (process.exitCode !== null) continue;
      const ended = once(process, 'exit');
      process.kill('SIGTERM');
      await ended;
    }
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
