import { nextRound, sleep, systemClock } from '../base/clock.ts';
import type { Log } from '../base/log.ts';
import type { HealthCheck } from './health/health-check.ts';
import type { ObjectStore } from './objects/object-store.ts';
import type { PostStartHook } from './bootstrap/post-start-hook.ts';
import { EtcdError, UnreadableError } from './storage/etcd-client.ts';

const retryDelayMs = 100;
const alarmDelayMs = 5_000;
const recheckMs = 10_000;

/**
 * Runs the first hook, then all others concurrently. Retries each until it succeeds, and reports their state as health
 * checks.
 */
export class HookRunner {
  readonly #hooks: readonly PostStartHook[];
  readonly #done = new Set<string>();
  readonly #abort = new AbortController();
  readonly #log: Log;

  constructor(hooks: readonly PostStartHook[], log: Log) {
    this.#hooks = hooks;
    this.#log = log;
  }

  get checks(): HealthCheck[] {
    return this.#hooks.flatMap(({ name, otherChecks = [] }) => {
      const check = (): void => {
        if (!this.#done.has(name)) throw new Error('not finished');
      };
      return [`poststarthook/${name}`, ...otherChecks].map((name) => ({ name, paths: ['/livez', '/readyz'], check }));
    });
  }

  async run(store: ObjectStore): Promise<void> {
    const [first, ...others] = this.#hooks;
    if (first) await this.#run(first, store);
    await Promise.all(others.map((hook) => this.#run(hook, store)));
    void this.#redoUntilStopped(store);
  }

  async #redoUntilStopped(store: ObjectStore): Promise<void> {
    const { signal } = this.#abort;
    while (!signal.aborted) {
      await nextRound(recheckMs, systemClock, signal);
      try {
        for (const hook of this.#hooks) if (!signal.aborted && hook.isUndone?.(store)) await hook.run(store, signal);
      } catch (error) {
        this.#log.debug({ err: error }, 'could not restore a deleted system object; trying again');
      }
    }
  }

  async #run(hook: PostStartHook, store: ObjectStore): Promise<void> {
    const { signal } = this.#abort;
    for (let attempt = 1; !signal.aborted; attempt++) {
      try {
        await hook.run(store, signal);
        this.#done.add(hook.name);
        return;
      } catch (error) {
        if (signal.aborted) return;
        const hasAlarm = error instanceof EtcdError && (error.kind === 'no-space' || error.kind === 'corrupt');
        if (hasAlarm || error instanceof UnreadableError) {
          // The repair of an alarm or of an unreadable object needs a running server: to delete objects, or to replace
          // a replica. So report ready, and retry the hook later.
          if (!this.#done.has(hook.name)) this.#log.warn({ hook: hook.name, err: error }, 'start hook postponed');
          this.#done.add(hook.name);
          sleep(alarmDelayMs, systemClock, signal).then(
            () => this.#run(hook, store),
            () => {},
          );
          return;
        }
        // the first failures are normal, because servers that start together conflict with each other
        const level = attempt % 100 === 11 ? 'warn' : 'debug';
        if (attempt % 10 === 1) this.#log[level]({ hook: hook.name, err: error }, 'start hook failed; trying again');
        await sleep(retryDelayMs, systemClock, signal).catch(() => {});
      }
    }
  }

  stop(): void {
    this.#abort.abort(new Error('the server is stopping'));
  }
}
