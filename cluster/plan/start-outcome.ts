import { UserError, messageOf } from '../../base/user-error.ts';
import { pausedText, plainName } from '../state/layout/component-names.ts';
import { BlockedNodeError } from './start/readiness.ts';

/** Called when a component is ready, with its name, a status such as "ready", and its startup time. */
export type Progress = (component: string, what: string, ms: number) => void;

interface StartOutcomeOptions {
  /** the voting replicas */
  readonly members: readonly string[];
  /** how many of `members` must be running */
  readonly quorum: number;
  /** true for the cluster's first start, which any failure aborts; that is safe because there is no data yet */
  readonly isNew: boolean;
  readonly progress: Progress;
  /** returns the command that repairs a replica, if another start would fail again */
  readonly repairOf?: (replica: string) => string | null | undefined;
  /** true if the replica's folder has a dangling symlink. The replica's own error then names that link */
  readonly hasDanglingLink?: (replica: string) => boolean;
}

/** Records which components failed to start. The start is aborted only if the cluster cannot work without them. */
export class StartOutcome {
  /** for each failed component, its last message and advice for the user */
  readonly faults = new Map<string, string>();
  readonly #options: StartOutcomeOptions;

  constructor(options: StartOutcomeOptions) {
    this.#options = options;
  }

  /**
   * Waits for a component. `ready` resolves with its startup time in ms. If `ready` rejects, records the error with
   * advice, and rethrows only if the cluster cannot work without the component.
   */
  async add(component: string, what: string, ready: Promise<number>): Promise<void> {
    try {
      this.#options.progress(component, what, await ready);
    } catch (error) {
      const advice = error instanceof BlockedNodeError ? '' : `\n    ${this.#whatToDo(component)}`;
      this.faults.set(component, messageOf(error) + advice);
      if (!this.#worksWithout()) throw error;
    }
  }

  /** Counts a paused component as failed. Throws if the cluster cannot work without it. */
  async addPaused(component: string): Promise<void> {
    const fault = pausedText(component);
    this.faults.set(component, fault);
    if (!this.#worksWithout()) throw new UserError(fault);
  }

  #worksWithout(): boolean {
    const { members, quorum, isNew } = this.#options;
    const left = members.filter((name) => !this.faults.has(name)).length;
    return !isNew && !this.faults.has('front') && left >= quorum;
  }

  #whatToDo(component: string): string {
    const again = `see \`kuorum logs ${component}\`, then start it again with \`kuorum start ${plainName(component)}\``;
    if (!component.startsWith('replica-')) return again;
    if (this.#options.hasDanglingLink?.(component)) return `fix that link, then run \`kuorum start ${component}\``;
    const repair = this.#options.repairOf?.(component);
    if (repair) return `it cannot start with this data; run \`${repair}\``;
    return `${again} or replace it with \`kuorum replace ${component}\``;
  }
}
