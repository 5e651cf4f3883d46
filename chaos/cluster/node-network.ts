import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { sleep } from '../../base/clock.ts';
import { namespacesOf } from '../../cluster/cluster.ts';
import type { Layout } from '../../cluster/files.ts';
import type { InitProcess } from '../../node/namespaces/init-process.ts';

/** The nftables table with the rules that cut a node off. */
const cutTable = 'kuorum-chaos';
const kubeletPort = 10_250;
const pollMs = 20;

/** The network of a node with real containers. */
export class NodeNetwork {
  readonly #first: InitProcess;
  readonly #apiPort: number;

  constructor(layout: Layout, node: string) {
    this.#first = namespacesOf(layout).initOf(node);
    this.#apiPort = layout.config.port;
  }

  /** False if the node simulates its pods, or does not run. */
  get exists(): boolean {
    return this.#first.pid !== undefined;
  }

  /** Drops all packets between the node and the others. The API and the kubelet reach each other through the node's loopback, so that is cut, too. */
  async cut(): Promise<void> {
    const ports = `{ ${this.#apiPort}, ${kubeletPort} }`;
    const chains = [
      `chain in { type filter hook prerouting priority -400; iifname eth0 drop; iifname lo tcp dport ${ports} drop; }`,
      `chain out { type filter hook postrouting priority 400; oifname eth0 drop; }`,
    ];
    await this.#run(`nft 'table inet ${cutTable} { ${chains.join(' ; ')} ; }'`);
  }

  async join(): Promise<void> {
    await this.#run(`nft delete table inet ${cutTable}`);
  }

  /** Returns the output of `nft -j list ruleset`. */
  rules(): Promise<string> {
    return this.#run('nft -j list ruleset');
  }

  /** Runs a shell program in the node, and returns its output. Throws if it fails. */
  async #run(program: string): Promise<string> {
    const [output, code] = ['chaos.output', 'chaos.code'].map((name) => join(this.#first.folder, name)) as [
      string,
      string,
    ];
    rmSync(code, { force: true });
    const steps = ['PATH=$PATH:/usr/sbin:/sbin', `${program} >chaos.output 2>&1`, 'echo $? >chaos.code'];
    await this.#first.run('chaos', steps.join('\n'));
    while (!existsSync(code) || !readFileSync(code, 'utf8').endsWith('\n')) {
      if (this.#first.pid === undefined) throw new Error('the node has ended');
      await sleep(pollMs);
    }
    const text = readFileSync(output, 'utf8');
    if (readFileSync(code, 'utf8') !== '0\n') throw new Error(`${program}: ${text.trim()}`);
    return text;
  }
}
