/** Runs store members in the test's process, with their own ports and temporary folders. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLog } from '../../../base/log.ts';
import { eventually } from '../../../testing/eventually.ts';
import { freePorts } from '../../../testing/ports.ts';
import { grpcServerFrom } from '../options/grpc-server-choice.ts';
import { type EtcdMember, type EtcdMemberOptions, startEtcdMember } from '../member/member.ts';

/** Options for `size` members with reserved ports and one temporary folder. */
export async function reserveOptions(
  size: number,
  more: Partial<EtcdMemberOptions> = {},
): Promise<{ options: EtcdMemberOptions[]; remove: () => Promise<void> }> {
  const directory = await mkdtemp(join(tmpdir(), 'kuorum-etcd-'));
  const ports = await freePorts(size * 2);
  const url = (port: number | undefined): string => `http://127.0.0.1:${port}`;
  const names = Array.from({ length: size }, (_, i) => `m${i}`);
  const initialCluster = Object.fromEntries(names.map((name, i) => [name, [url(ports[i])]]));
  const options = names.map((name, i): EtcdMemberOptions => ({
    name,
    dataDir: join(directory, name),
    listenClientUrls: [url(ports[size + i])],
    listenPeerUrls: initialCluster[name]!,
    initialAdvertisePeerUrls: initialCluster[name]!,
    initialCluster,
    log: silentLog,
    heartbeatMs: 50,
    electionMs: 500,
    grpcServer: grpcServerFrom(process.env),
    ...more,
  }));
  return { options, remove: () => rm(directory, { recursive: true, force: true }) };
}

export class TestCluster {
  readonly #options: EtcdMemberOptions[];
  readonly #remove: () => Promise<void>;
  /** undefined for a stopped member */
  readonly members: (EtcdMember | undefined)[] = [];

  private constructor(options: EtcdMemberOptions[], remove: () => Promise<void>) {
    this.#remove = remove;
    this.#options = options;
  }

  static async start(size: number, more: Partial<EtcdMemberOptions> = {}): Promise<TestCluster> {
    const { options, remove } = await reserveOptions(size, more);
    const cluster = new TestCluster(options, remove);
    const members = await Promise.all(options.map((_, i) => cluster.startMember(i)));
    await cluster.leader();
    await Promise.all(members.map(({ ready }) => ready));
    await cluster.connected();
    return cluster;
  }

  /**
   * Reserves ports for another member that will join the current ones, and returns its index.
   * Call MemberAdd before you start the new member.
   */
  async reserve(more: Partial<EtcdMemberOptions> = {}): Promise<number> {
    const memberIndex = this.#options.length;
    const [first] = this.#options;
    const [peer, client] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    const name = `m${memberIndex}`;
    const initialCluster = Object.fromEntries(
      this.running[0]!.describe().members.map(({ id, name: known, peerUrls }) => [known || id, peerUrls]),
    );
    this.#options.push({
      ...first!,
      name,
      dataDir: join(first!.dataDir, '..', name),
      listenClientUrls: [client!],
      listenPeerUrls: [peer!],
      initialAdvertisePeerUrls: [peer!],
      initialCluster: { ...initialCluster, [name]: [peer!] },
      initialClusterState: 'existing',
      ...more,
    });
    this.members.push(undefined);
    return memberIndex;
  }

  change(i: number, more: Partial<EtcdMemberOptions>): void {
    this.#options[i] = { ...this.#options[i]!, ...more };
  }

  async wipe(i: number): Promise<void> {
    await rm(this.#options[i]!.dataDir, { recursive: true, force: true });
  }

  optionsOf(i: number): EtcdMemberOptions {
    return this.#options[i]!;
  }

  clientUrl(i: number): string {
    return this.#options[i]!.listenClientUrls[0]!;
  }

  async startMember(i: number): Promise<EtcdMember> {
    const member = await startEtcdMember(this.#options[i]!);
    this.members[i] = member;
    return member;
  }

  async stopMember(i: number): Promise<void> {
    const member = this.members[i];
    this.members[i] = undefined;
    await member?.stop();
  }

  get running(): EtcdMember[] {
    return this.members.filter((member) => member !== undefined);
  }

  /** waits until all running members agree on a leader, and returns that member's index */
  async leader(): Promise<number> {
    const leader = await eventually('the members agree on a leader', () => {
      const leaders = new Set(this.running.map((member) => member.status().leader));
      const [id] = leaders;
      if (leaders.size !== 1) return undefined;
      return this.running.find((member) => member.id === id && member.status().role === 'leader');
    });
    return this.members.indexOf(leader);
  }

  /**
   * Waits until all running members are connected to each other. Two followers may connect after the election, and they
   * refuse membership changes until then.
   */
  async connected(): Promise<void> {
    const reachesAll = (member: EtcdMember): boolean =>
      this.members.every((other, i) => !other || other === member || member.linkTo(this.optionsOf(i).name).isUp);
    await eventually('the members are connected', () => this.running.every(reachesAll));
  }

  /** waits until all running members have applied the same entries, and returns their descriptions */
  settled() {
    return eventually('the members converge', () => {
      const found = this.running.map((member) => member.describe());
      const same = new Set(found.map((d) => `${d.revision}/${d.appliedIndex}/${d.compactRevision}`));
      return same.size === 1 && found.every(({ hash }) => hash !== null) ? found : undefined;
    });
  }

  async stop(): Promise<void> {
    await Promise.all(this.members.map((_, i) => this.stopMember(i)));
    await this.#remove();
  }
}
