import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CertificateFolder } from './certificate-folder.ts';
import { LoggedProcess } from './logged-process.ts';
import { freePorts } from './ports.ts';

/** The folder for data: a tmpfs if there is one, because these tests do not check durability. */
const scratch = existsSync('/dev/shm') ? '/dev/shm' : tmpdir();
const ready = /ready to serve client requests|serving client traffic/;

export interface EtcdMemberProcess extends LoggedProcess {
  readonly name: string;
  readonly url: string;
  readonly port: number;
  readonly peerUrl: string;
}

export interface EtcdProcesses {
  readonly members: readonly EtcdMemberProcess[];
  readonly urls: readonly string[];
  /** kills the members and deletes their data */
  readonly stop: () => Promise<void>;
}

export interface EtcdProcessesOptions {
  /** the path of a real etcd binary, or `kuorum` */
  readonly program: string;
  readonly count?: number;
  readonly flags?: readonly string[];
  /** etcd's TLS flags; if they are given, all URLs use https */
  readonly tls?: readonly string[];
  /** starts a single member with this existing data directory, name and peer URL; `stop` keeps the data */
  readonly existing?: Omit<MemberSpec, 'url'>;
}

interface MemberSpec {
  readonly name: string;
  readonly url: string;
  readonly peerUrl: string;
  readonly dataDir: string;
}

/** Returns the flags of one member. They work for both `kuorum etcd` and real etcd. */
export function flagsOf({ name, url, peerUrl, dataDir }: MemberSpec, cluster: string): string[] {
  const flags = {
    name,
    'data-dir': dataDir,
    'listen-client-urls': url,
    'advertise-client-urls': url,
    'listen-peer-urls': peerUrl,
    'initial-advertise-peer-urls': peerUrl,
    'initial-cluster': cluster,
  };
  return Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
}

async function start(
  { name, url, peerUrl }: MemberSpec,
  program: string,
  flags: readonly string[],
): Promise<EtcdMemberProcess> {
  // `npm run test:grpc-js` sets ETCD_GRPC_SERVER; unset it if --grpc-server is given, because the two would conflict
  const env = flags.some((flag) => flag.startsWith('--grpc-server=')) ? { ETCD_GRPC_SERVER: undefined } : {};
  const member = new LoggedProcess(program, program === 'kuorum' ? ['etcd', ...flags] : flags, { env });
  await member.untilReady(`${name} of ${program}`, () => ready.test(member.log()));
  return Object.assign(member, { name, url, peerUrl, port: Number(new URL(url).port) });
}

/** Starts a cluster of real etcd or Kuorum members, with the same flags for both. Resolves when all are ready. */
export async function startEtcd(options: EtcdProcessesOptions): Promise<EtcdProcesses> {
  const { program, count = 1, flags = [], tls, existing } = options;
  const folder = mkdtempSync(join(scratch, 'kuorum-etcd-'));
  const ports = await freePorts(count * 2);
  const scheme = tls === undefined ? 'http' : 'https';
  const specs = Array.from({ length: count }, (_, i) => ({
    name: `m${i + 1}`,
    url: `${scheme}://127.0.0.1:${ports[i * 2]}`,
    peerUrl: `${scheme}://127.0.0.1:${ports[i * 2 + 1]}`,
    dataDir: join(folder, `m${i + 1}`),
    ...existing,
  }));
  const cluster = specs.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
  const starting = specs.map((spec) => start(spec, program, [...flagsOf(spec, cluster), ...flags, ...(tls ?? [])]));
  const started = await Promise.allSettled(starting);
  const members = started.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  const stop = async (): Promise<void> => {
    await Promise.all(members.map((member) => member.stop()));
    rmSync(folder, { recursive: true, force: true });
  };
  const failed = started.find((result) => result.status === 'rejected');
  if (failed !== undefined) {
    await stop();
    throw failed.reason;
  }
  return { members, urls: members.map(({ url }) => url), stop };
}

/** Starts a store with mutual TLS. Its certificates, and one for clients, are in a subfolder of `folder`. */
export async function startTlsEtcd(folder: string, program: string, count = 1) {
  const certificates = await CertificateFolder.create(join(folder, 'etcd'), 'etcd-ca');
  await certificates.issue('member', { commonName: 'member', names: ['127.0.0.1'], usages: ['client', 'server'] });
  const client = await certificates.issue('client', { commonName: 'kube-apiserver', usages: ['client'] });
  const store = await startEtcd({ program, count, tls: certificates.memberFlags('member') });
  return { ...store, certificates, clientTls: { ca: certificates.ca, ...client } };
}

/** Starts a single member, and stops it when the test ends. */
export async function startMember(
  t: { teardown(fn: () => unknown): unknown },
  options: Partial<EtcdProcessesOptions> = {},
): Promise<EtcdMemberProcess> {
  const { members, stop } = await startEtcd({ program: 'kuorum', ...options });
  t.teardown(stop);
  return members[0]!;
}
