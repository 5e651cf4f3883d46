import type { ChildProcess } from 'node:child_process';
import { systemClock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import { spawn } from '../../../base/system/spawn.ts';
import type { InitProcess } from '../../../node/namespaces/init-process.ts';
import { familiesOf } from '../../state/config/network-ranges.ts';
import type { Layout } from '../../state/layout/layout.ts';
import { namespacesOf } from '../../processes/real-nodes.ts';
import { planUplink, routesOutward, uplinkMissing } from './uplink-program.ts';

const checkMs = 2000;
/** After this many failures, wait `pauseMs` before the next try. The cause may last, as on an offline machine. */
const failuresMax = 3;
const pauseMs = 300_000;
/** If pasta or slirp4netns has run this long, it is known to work, so its exit does not count toward `failuresMax`. */
const provenMs = 60_000;

/** Runs pasta or slirp4netns, and kills it when stdin closes, which happens no matter how the balancer exits. */
const untilInputEnds = `exec 3<&0
"$@" 3<&- </dev/null & program=$!
{ read -r end <&3; kill $program; } 2>/dev/null & reader=$!
wait $program; code=$?
kill $reader 2>/dev/null
exit $code`;

/**
 * Lets pods send UDP and ICMP to outside networks; `outward-socket.ts` carries only TCP. All nodes route through one
 * shared network namespace, `outer`. This class runs pasta or slirp4netns to connect that namespace to the host's
 * network, and restarts the program if it ends or the namespace is recreated. It pauses after several failures.
 */
export class Uplink {
  readonly #layout: Layout;
  readonly #log: Log;
  readonly #outer: InitProcess;
  readonly #cancel: () => void;
  #child: ChildProcess | undefined;
  #pid: number | undefined;
  #failures = 0;
  #pausedUntilMs = 0;

  constructor(layout: Layout, log: Log) {
    this.#layout = layout;
    this.#log = log;
    this.#outer = namespacesOf(layout).outer;
    this.#cancel = systemClock.every(checkMs, () => this.#follow());
  }

  stop(): Promise<void> {
    this.#cancel();
    this.#pid = undefined; // so that the program's exit counts as expected
    const child = this.#child;
    if (child === undefined) return Promise.resolve();
    return new Promise((resolve) => {
      child.once('close', () => resolve());
      child.stdin?.end();
    });
  }

  #follow(): void {
    const { pid } = this.#outer;
    if (pid === this.#pid || systemClock.monotonicMs() < this.#pausedUntilMs) return;
    this.#child?.stdin?.end();
    this.#pid = pid;
    if (pid === undefined) return;
    const { network } = this.#layout.config;
    const hasIpv6 = familiesOf(network.podCidr).includes('IPv6');
    const plans = planUplink({ pid, isRoot: process.getuid?.() === 0, hasIpv6 });
    const plan = plans[this.#failures % plans.length];
    if (plan === undefined) {
      this.#pausedUntilMs = Infinity; // give up, so that the message is logged only once
      this.#log.info({}, uplinkMissing());
      return;
    }
    if (plan.lack !== undefined) this.#log.info({}, plan.lack);
    this.#start(plan.words, pid);
    this.#outer.run('uplink', routesOutward(network)).catch((error: unknown) => {
      this.#log.warn({}, `pods cannot send UDP or ICMP outside the cluster: ${messageOf(error)}`);
    });
  }

  #start(words: readonly string[], pid: number): void {
    const child = spawn('sh', ['-c', untilInputEnds, 'sh', ...words], { stdio: ['pipe', 'ignore', 'pipe'] });
    this.#child = child;
    const startedMs = systemClock.monotonicMs();
    let stderrTail = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderrTail = (stderrTail + text).slice(-1000)));
    child.stdin.on('error', () => {});
    child.once('error', () => {});
    child.once('close', (code) => {
      if (this.#child !== child) return;
      this.#child = undefined;
      // the exit is expected if the namespace is gone. Otherwise the next check restarts the program
      if (this.#pid !== pid || this.#outer.pid !== pid) return;
      this.#pid = undefined;
      const nowMs = systemClock.monotonicMs();
      if (nowMs - startedMs < provenMs && ++this.#failures % failuresMax === 0) this.#pausedUntilMs = nowMs + pauseMs;
      const last = stderrTail.trim().split('\n').at(-1) ?? '';
      this.#log.warn({ code }, `${words[0]} ended, so pods cannot send UDP or ICMP outside the cluster: ${last}`);
    });
  }
}
