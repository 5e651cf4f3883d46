/** once a session's sequence number n is applied, its entries numbered `n - sessionWindow` or lower are refused */
export const sessionWindow = 4096;
/** each start of a member begins a new session. Above this many sessions, the least recently used are dropped */
const sessionsMax = 64;

interface Session {
  /** entries up to this sequence number were applied, or never will be */
  low: number;
  readonly above: Set<number>;
  /** the log index of the last applied entry */
  last: number;
}
export interface SessionRecord {
  readonly low: number;
  readonly above: readonly number[];
  readonly last: number;
}

/**
 * Remembers applied entries, so that an entry that was proposed twice is applied once.
 * It is part of the replicated state, so all members make the same decision.
 */
export class Sessions {
  readonly #sessions = new Map<string, Session>();

  load(name: string, { low, above, last }: SessionRecord): void {
    this.#sessions.set(name, { low, above: new Set(above), last });
  }

  /** Records the entry as applied. Returns false, and records nothing, if it was applied before. */
  admit(name: string, sequence: number, index: number): boolean {
    const session = this.#sessions.get(name) ?? { low: 0, above: new Set<number>(), last: index };
    if (sequence <= session.low || session.above.has(sequence)) return false;
    session.last = index;
    if (sequence === session.low + 1) session.low = sequence;
    else session.above.add(sequence);
    const floor = sequence - sessionWindow;
    if (session.low < floor) {
      for (const old of session.above) if (old <= floor) session.above.delete(old);
      session.low = floor;
    }
    while (session.above.delete(session.low + 1)) session.low++;
    this.#sessions.set(name, session);
    return true;
  }

  /** True if the entry was applied before. */
  seen(name: string, sequence: number): boolean {
    const session = this.#sessions.get(name);
    return session !== undefined && (sequence <= session.low || session.above.has(sequence));
  }

  record(name: string): SessionRecord | undefined {
    const session = this.#sessions.get(name);
    return session && { low: session.low, above: [...session.above], last: session.last };
  }

  /** Drops the least recently used sessions and returns their names. */
  prune(): string[] {
    const excess = this.#sessions.size - sessionsMax;
    if (excess <= 0) return [];
    const byUse = [...this.#sessions.entries()].sort(([, a], [, b]) => a.last - b.last);
    const names = byUse.slice(0, excess).map(([name]) => name);
    for (const name of names) this.#sessions.delete(name);
    return names;
  }
}
