import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { sleep } from '../../base/clock.ts';
import { namespacesOf } from '../../cluster/cluster.ts';
import type { Layout } from '../../cluster/files.ts';
import type { InitProcess } from '../../node/namespaces/init-process.ts';

/** The nftables table whose rules cut a node off from the network. */
const cutTable = 'kuorum-chaos';
const kubeletPort = 10_250;
const pollMs = 20;

/** A counter that gives concurrent programs unique file names. */
let programs = 0;

/** Runs shell commands in the network and PID namespaces of a node. The node must run real containers. */
export class NodeShell {
  readonly #init: InitProcess;
  readonly #apiPort: number;

  constructor(layout: Layout, node: string) {
    this.#init = namespacesOf(layout).initOf(node);
    this.#apiPort = layout.config.port;
  }

  /** False if the node is not running, or simulates its pods. */
  get exists(): boolean {
    return this.#init.pid !== undefined;
  }

  /**
   * Drops all packets between this node and the rest of the cluster.
   * The API server and the kubelet reach each other through the node's loopback, so their ports are blocked on the
   * loopback too.
   */
  async cut(): Promise<void> {
    const ports = `{ ${this.#apiPort}, ${kubeletPort} }`;
    await this.#drop(cutTable, ['iifname eth0', `iifname lo tcp dport ${ports}`], ['oifname eth0']);
  }

  /** Drops all packets from and to the addresses of a pod, until `join(table)` is called. */
  async cutAddresses(table: string, addresses: readonly string[]): Promise<void> {
    const all = (side: string): string[] => addresses.map((ip) => `${ip.includes(':') ? 'ip6' : 'ip'} ${side} ${ip}`);
    await this.#drop(table, all('saddr'), all('daddr'));
  }

  async join(table = cutTable): Promise<void> {
    // add the table first, so that the deletion also succeeds on a node that has restarted and lost it
    await this.#run(`nft 'add table inet ${table}; delete table inet ${table}'`);
  }

  /**
   * Sends a signal to each process that runs in the root file system of one of these containers. Returns the number of
   * processes signalled.
   */
  async signalContainers(ids: readonly string[], signal: 'STOP' | 'CONT' | '0'): Promise<number> {
    if (ids.length === 0) return 0;
    const root = `^([^ ]+ ){3}([^ ]+ / .*(${ids.join('|')})|[^ ]*(${ids.join('|')})[^ ]* / )`;
    const pids = `$(grep -lsE '${root}' /proc/[0-9]*/mountinfo | cut -d/ -f3)`;
    const output = await this.#run(`for pid in ${pids}; do ! kill -${signal} $pid 2>/dev/null || echo $pid; done`);
    return output.match(/\d+/g)?.length ?? 0;
  }

  async #drop(table: string, entering: readonly string[], leaving: readonly string[]): Promise<void> {
    const rules = (matches: readonly string[]): string => matches.map((match) => `${match} drop;`).join(' ');
    const chains = [
      `chain in { type filter hook prerouting priority -400; ${rules(entering)} }`,
      `chain out { type filter hook postrouting priority 400; ${rules(leaving)} }`,
    ];
    await this.#run(`nft 'table inet ${table} { ${chains.join(' ; ')} ; }'`);
  }

  /** Returns the output of `nft -j list ruleset`. */
  rules(): Promise<string> {
    return this.#run('nft -j list ruleset');
  }

  /** Runs a shell program in the node, and returns its output. Throws if it fails. */
  async #run(program: string): Promise<string> {
    const name = `chaos-${process.pid}-${++programs}`;
    const path = join(this.#init.folder, name);
    const code = `${path}.code`;
    const steps = [`${program} >${name}.output 2>&1`, `echo $? >${name}.code`];
    await this.#init.run(name, steps.join('\n'));
    while (!existsSync(code) || !readFileSync(code, 'utf8').endsWith('\n')) {
      if (this.#init.pid === undefined) throw new Error('the init process of the node has exited');
      await sleep(pollMs);
    }
    const text = readFileSync(`${path}.output`, 'utf8');
    const hasFailed = readFileSync(code, 'utf8') !== '0\n';
    for (const ending of ['output', 'code', 'pid']) rmSync(`${path}.${ending}`, { force: true });
    if (hasFailed) throw new Error(`${program}: ${text.trim()}`);
    return text;
  }
}
