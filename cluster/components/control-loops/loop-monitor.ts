import type { Worker } from 'node:worker_threads';
import type { Clock } from '../../../base/clock.ts';
import { metric } from '../../../base/metrics/metrics-text.ts';
import type { ThreadMessage, ThreadMetrics } from './task.ts';

/** How long a scrape waits for the thread's metrics before it omits them. */
const answerMsMax = 2_000;

/** Asks the thread of a control loop for its metrics, if this replica runs that thread. */
export class LoopMonitor {
  readonly #lease: string;
  readonly #clock: Clock;
  #thread: Worker | undefined;

  constructor(lease: string, clock: Clock) {
    this.#lease = lease;
    this.#clock = clock;
  }

  follow(thread: Worker): void {
    this.#thread = thread;
    thread.once('exit', () => {
      if (this.#thread === thread) this.#thread = undefined;
    });
  }

  async text(): Promise<string> {
    const thread = this.#thread;
    const leads = metric('leader_election_master_status', 'gauge', 'Whether this replica holds the Lease. 1: yes.', [
      [{ name: this.#lease }, Number(thread !== undefined)],
    ]);
    return thread === undefined ? leads : leads + (await this.#ask(thread));
  }

  #ask(thread: Worker): Promise<string> {
    return new Promise((resolve) => {
      const end = (text: string): void => {
        cancel();
        thread.off('message', receive);
        thread.off('exit', giveUp);
        resolve(text);
      };
      const receive = ({ metrics }: ThreadMetrics): void => end(metrics);
      const giveUp = (): void => end('');
      const cancel = this.#clock.after(answerMsMax, giveUp);
      thread.on('message', receive).once('exit', giveUp);
      thread.postMessage('metrics' satisfies ThreadMessage, []);
    });
  }
}
