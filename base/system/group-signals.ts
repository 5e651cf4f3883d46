import { spawn } from './spawn.ts';
import { systemClock } from '../clock.ts';

/** A parent such as npx gets the group's signal too, and passes it on. A repeat within this time is that copy. */
const copyWithinMs = 500;

/** A `cat` in this process group. A signal to the group kills it; otherwise it echoes its input. */
class Probe {
  readonly #cat = spawn('cat', {
    stdio: ['pipe', 'pipe', 'ignore'],
    env: { ...process.env, PATH: `${process.env['PATH']}:/usr/bin:/bin` },
  });
  readonly #ended = new Promise<NodeJS.Signals | null>((resolve) => {
    this.#cat.once('exit', (_, signal) => resolve(signal)).on('error', () => resolve(null));
    this.#cat.stdin.on('error', () => {}); // a write fails after the signal
  });

  /** Resolves with the signal that has killed the probe, or with null. */
  killedBy(): Promise<NodeJS.Signals | null> {
    const echoed = new Promise<null>((resolve) => this.#cat.stdout.once('data', () => resolve(null)));
    this.#cat.stdin.write('\n');
    return Promise.race([this.#ended, echoed]);
  }

  close(): void {
    this.#cat.kill('SIGKILL');
  }
}

/**
 * Finds out whether a signal was sent to the whole process group, or only to this process. A handler cannot see the
 * difference, so this class asks a second process in the group.
 */
export class GroupSignals {
  /** undefined after `close` */
  #probe: Probe | undefined = new Probe();
  readonly #lastSeenMs = new Map<NodeJS.Signals, number>();

  /** Call this from the signal's handler. */
  async wasSentToGroup(signal: NodeJS.Signals): Promise<boolean> {
    const nowMs = systemClock.monotonicMs();
    const probe = this.#probe;
    const killedBy = await probe?.killedBy();
    if (killedBy && this.#probe === probe) {
      this.#lastSeenMs.set(killedBy, nowMs);
      this.#probe = new Probe();
    }
    return nowMs - (this.#lastSeenMs.get(signal) ?? -Infinity) < copyWithinMs;
  }

  close(): void {
    this.#probe?.close();
    this.#probe = undefined;
  }
}
