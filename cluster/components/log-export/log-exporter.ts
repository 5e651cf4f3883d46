import { statSync } from 'node:fs';
import { nextRound, type Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Collector } from './collector.ts';
import type { EventFeed } from './event-feed.ts';
import type { FoundLog, LogFinder } from './find-logs.ts';
import type { Attributes, LogGroup } from './log-record.ts';
import { isFull, recordsIn, readNextChunk, type Position } from './log-tail.ts';
import type { PodFacts } from './pod-facts.ts';

const roundMs = 1000;
/** A collector accepts up to 20 MiB, but a proxy in front of the collector often accepts only 1 MiB. */
const batchBytesMax = 1024 * 1024;
const rescanWhileWaitingMs = 10_000;
const warnAgainMs = 60_000;
/** The time limit for flushing the remaining logs at shutdown. */
const lastRoundMs = 2000;

/** The export's checkpoint. */
export interface Progress {
  readonly logs: Readonly<Record<string, Position>>;
  /** the store revision up to which Kubernetes Events were exported */
  readonly events: number;
}

export interface ExporterOptions {
  readonly finder: Pick<LogFinder, 'find'>;
  readonly facts: Pick<PodFacts, 'resourceOf'>;
  readonly events?: Pick<EventFeed, 'peek' | 'drop'> | undefined;
  readonly collector: Pick<Collector, 'deliver'>;
  /** the OpenTelemetry resource attributes that all records get */
  readonly attributes: Attributes;
  readonly progress: Progress;
  readonly save: (progress: Progress) => void;
  readonly log: Log;
  readonly clock: Clock;
}

interface Seen {
  readonly file: number;
  readonly size: number;
  /** true if the log's newest file does not exist, as happens for a moment during a rotation */
  readonly isMissing?: boolean;
}

interface Batch {
  readonly groups: LogGroup[];
  readonly positions: Map<string, Position>;
  bytes: number;
  /** true if a log has more lines than this batch contains */
  isCut: boolean;
}

/**
 * Reads new lines from all log files and delivers them to the collector. The files are the only buffer: while the
 * collector does not respond, the exporter reads nothing. Lines that are deleted in the meantime are counted as lost.
 */
export class LogExporter {
  readonly #options: ExporterOptions;
  readonly #positions: Map<string, Position>;
  /** the positions after the latest batch, which may still wait for the collector */
  #sending: ReadonlyMap<string, Position> = new Map();
  #events: number;
  #seen: Map<string, Seen>;
  #found: readonly FoundLog[] = [];
  /** the index of the log with which the next batch begins, so that each log gets its turn */
  #turn = 0;
  /** `records`: refused by the collector. `bytes` and `parts` (rotated files): deleted before they were read */
  #lost = { records: 0, bytes: 0, parts: 0 };
  /** the collector's reason for its latest refusal */
  #why = '';
  #warnedMs = -Infinity;
  #warnedUnreadableMs = -Infinity;

  constructor(options: ExporterOptions) {
    this.#options = options;
    this.#positions = new Map(Object.entries(options.progress.logs));
    // count the checkpoint's logs as seen, so that `#scan` forgets those that were deleted while no exporter ran
    this.#seen = new Map([...this.#positions].map(([id, { file, offset }]) => [id, { file, size: offset }]));
    this.#events = options.progress.events;
  }

  /** Exports until `signal` aborts, then flushes the rest for up to `lastRoundMs`. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const end = new AbortController();
    let cancel = (): void => {};
    signal.addEventListener('abort', () => (cancel = clock.after(lastRoundMs, () => end.abort())), { once: true });
    while (!signal.aborted) {
      const isMore = await this.#round(end.signal);
      if (!isMore) await nextRound(roundMs, clock, signal);
    }
    while (await this.#round(end.signal));
    cancel();
    this.#warn(0);
  }

  /** Exports one batch. Returns true if more lines are waiting to be exported. */
  async #round(signal: AbortSignal): Promise<boolean> {
    this.#scan();
    const batch = await this.#collect();
    this.#sending = batch.positions;
    const events = this.#options.events?.peek();
    const groups = [...batch.groups, ...(events?.groups ?? [])];
    try {
      if (groups.length > 0) await this.#deliver(groups, signal);
    } catch {
      return false; // the signal has aborted; the next process resumes from the saved position
    }
    for (const [id, position] of batch.positions) if (this.#seen.has(id)) this.#positions.set(id, position);
    if (events !== undefined) {
      this.#options.events?.drop(events.groups.length);
      this.#events = events.revision;
    }
    if (groups.length > 0 || batch.positions.size > 0) this.#save();
    return batch.isCut || batch.bytes >= batchBytesMax;
  }

  #save(): void {
    try {
      this.#options.save({ logs: Object.fromEntries(this.#positions), events: this.#events });
    } catch (error) {
      // Continue from the positions in memory, because throwing would restart the export and resend this batch. Log at
      // debug level: a warning would itself be exported, which would trigger another failed save.
      this.#options.log.debug({ error: messageOf(error) }, 'could not save the progress of the log export');
    }
  }

  /** Finds the logs, and counts the bytes that were deleted before they were read. */
  #scan(): void {
    const { finder, clock } = this.#options;
    this.#found = finder.find(clock.nowMs());
    const seen = new Map<string, Seen>();
    for (const { id, path } of this.#found) {
      try {
        const stats = statSync(path, { throwIfNoEntry: false });
        if (stats !== undefined) seen.set(id, { file: stats.ino, size: stats.size });
      } catch (error) {
        this.#warnUnreadable(error);
        const before = this.#seen.get(id);
        if (before !== undefined) seen.set(id, before); // keeps the log's position
      }
    }
    for (const [id, { file, size, isMissing }] of this.#seen) {
      if (seen.has(id)) continue;
      if (isMissing !== true) {
        seen.set(id, { file, size, isMissing: true });
        continue;
      }
      const position = this.#sending.get(id) ?? this.#positions.get(id);
      this.#lost.bytes += size - (position?.file === file ? position.offset : 0);
      this.#positions.delete(id);
    }
    this.#seen = seen;
    this.#warn();
  }

  async #collect(): Promise<Batch> {
    const batch: Batch = { groups: [], positions: new Map(), bytes: 0, isCut: false };
    const changed = this.#found.filter(({ id }) => {
      const position = this.#positions.get(id);
      const seen = this.#seen.get(id);
      return seen !== undefined && (position?.file !== seen.file || position.offset !== seen.size);
    });
    for (let i = 0; i < changed.length && batch.bytes < batchBytesMax; i++) {
      const log = changed[(this.#turn + i) % changed.length];
      if (log !== undefined) await this.#read(log, batch).catch((error: unknown) => this.#warnUnreadable(error));
    }
    this.#turn++;
    return batch;
  }

  async #read(log: FoundLog, batch: Batch): Promise<void> {
    const nowMs = this.#options.clock.nowMs();
    const chunk = readNextChunk(log, this.#positions.get(log.id), nowMs);
    if (chunk === undefined) {
      // all rotated files have been read. If the newest file is empty, move the position to its start
      const newest = this.#seen.get(log.id);
      if (newest?.size === 0) batch.positions.set(log.id, { file: newest.file, offset: 0, atMs: nowMs });
      return;
    }
    const { records, bytes } = recordsIn(chunk, log.read);
    if (bytes === 0) return; // the only new data is an unfinished line
    batch.isCut ||= chunk.isEnd || isFull(chunk);
    if (chunk.hasGap) this.#lost.parts++;
    const { from } = chunk;
    batch.positions.set(log.id, { ...from, offset: from.offset + bytes });
    batch.bytes += bytes;
    if (records.length === 0) return;
    const own = log.run === undefined ? log.resource : await this.#options.facts.resourceOf(log.run);
    batch.groups.push({ scope: `kuorum.dev/${log.kind}`, resource: own, records });
  }

  async #deliver(groups: readonly LogGroup[], signal: AbortSignal): Promise<void> {
    const { collector, attributes, clock, log } = this.#options;
    const complete = groups.map((group) => ({ ...group, resource: { ...attributes, ...group.resource } }));
    const cancel = clock.every(rescanWhileWaitingMs, () => this.#scan());
    let isDelayed = false;
    try {
      const outcome = await collector.deliver(complete, signal, (why) => {
        if (!isDelayed) log.warn({ error: why }, 'cannot deliver logs to the collector; retrying');
        isDelayed = true;
      });
      if (isDelayed) log.info({}, 'the collector accepts logs again');
      const sent = groups.reduce((sum, { records }) => sum + records.length, 0);
      const refused = outcome.type === 'refused' ? sent : outcome.rejected;
      this.#lost.records += refused;
      if (refused > 0) this.#why = outcome.why;
      this.#warn();
    } finally {
      cancel();
    }
  }

  /** Warns at most once a minute. Each round tries the log again. */
  #warnUnreadable(error: unknown): void {
    const { clock, log } = this.#options;
    if (clock.monotonicMs() - this.#warnedUnreadableMs < warnAgainMs) return;
    this.#warnedUnreadableMs = clock.monotonicMs();
    log.warn({ error: messageOf(error) }, 'cannot read a log for the export; retrying');
  }

  /** Warns about lost logs, at most once in `everyMs`, because these warnings are exported too. */
  #warn(everyMs = warnAgainMs): void {
    const { clock, log } = this.#options;
    const { records, bytes, parts } = this.#lost;
    if (records + bytes + parts === 0 || clock.monotonicMs() - this.#warnedMs < everyMs) return;
    this.#warnedMs = clock.monotonicMs();
    log.warn(
      { ...this.#lost, ...(records > 0 && this.#why && { why: this.#why }) },
      'some logs did not reach the collector',
    );
    this.#lost = { records: 0, bytes: 0, parts: 0 };
  }
}
