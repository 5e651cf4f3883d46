const delayMsMin = 1000;
const delayMsMax = 120_000;
/** If a component has run for this long before it crashes, its restart delay resets to the minimum. */
const stableMs = 600_000;

interface Crashes {
  readonly delayMs: number;
  /** when to restart the component; undefined once it has been restarted */
  dueMs: number | undefined;
  lastSeenMs: number;
}

/** Decides when crashed components restart. The delay starts at 1 s and doubles with each crash, up to 2 minutes. */
export class RestartDelays {
  readonly #crashes = new Map<string, Crashes>();

  /** Returns those of the crashed components that must start now. */
  due(crashed: readonly string[], nowMs: number): string[] {
    for (const [component, known] of this.#crashes) {
      if (crashed.includes(component)) continue;
      known.dueMs = undefined;
      if (nowMs - known.lastSeenMs >= stableMs) this.#crashes.delete(component);
    }
    return crashed.filter((component) => this.#isDue(component, nowMs));
  }

  #isDue(component: string, nowMs: number): boolean {
    const known = this.#crashes.get(component);
    if (known?.dueMs === undefined) {
      const delayMs = known === undefined ? delayMsMin : Math.min(delayMsMax, 2 * known.delayMs);
      this.#crashes.set(component, { delayMs, dueMs: nowMs + delayMs, lastSeenMs: nowMs });
      return false;
    }
    known.lastSeenMs = nowMs;
    if (nowMs < known.dueMs) return false;
    known.dueMs = undefined;
    return true;
  }
}
