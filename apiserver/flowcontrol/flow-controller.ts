import type { Clock } from '../../base/clock.ts';
import type { FlowSchema, PriorityLevelConfiguration } from '../../api/types/flowcontrol-v1.ts';
import { bootstrapObjects } from '../authorization/bootstrap-policy.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { User } from '../../api/meta/user.ts';
import { allocateSeats, seatLimits } from './concurrency.ts';
import { distinguisherOf, sortedByPrecedence, schemaFor } from './flow-schemas.ts';
import { PriorityLevel, type Rejection } from './priority-level.ts';

/** The current objects of one kind. `changes` counts their changes. */
export interface LiveObjects<T> {
  readonly changes: number;
  all(): readonly T[];
}

export interface FlowControllerOptions {
  readonly schemas: LiveObjects<FlowSchema>;
  readonly levels: LiveObjects<PriorityLevelConfiguration>;
  /** the server's total concurrency limit, in seats */
  readonly seats: number;
  readonly clock: Clock;
  /** returns the number of objects that a list request for this resource would read */
  readonly objectsOf: (info: RequestInfo) => number;
}

export interface Classified {
  readonly schema: FlowSchema;
  readonly level: PriorityLevel;
  readonly distinguisher: string;
}

export interface FlowCount {
  readonly schema: string;
  readonly level: string;
  dispatched: number;
  rejected: Partial<Record<Rejection, number>>;
}

const objectsPerSeat = 100;
const listSeatsMax = 10;
/** the largest share of a priority level's seats that one request may take */
const seatsFraction = 0.15;
const borrowPeriodMs = 10_000;

const bootstrapOf = <T>(kind: string): T[] =>
  bootstrapObjects.filter((object) => object.kind === kind) as unknown as T[];

/**
 * These levels and schemas always exist, regardless of the store, so that no configuration can lock all clients out.
 */
export const mandatory = ['exempt', 'catch-all'];

function withMandatory<T extends { metadata?: { name?: string } }>(stored: readonly T[], defaults: readonly T[]): T[] {
  if (stored.length === 0) return [...defaults];
  const isThere = (name: string | undefined): boolean => stored.some(({ metadata }) => metadata?.name === name);
  const lacking = defaults.filter(
    ({ metadata }) => mandatory.includes(metadata?.name ?? '') && !isThere(metadata?.name),
  );
  return [...stored, ...lacking];
}

const countKey = ({ metadata, spec }: FlowSchema): string =>
  `${metadata?.name}/${spec?.priorityLevelConfiguration.name}`;

/** Implements API Priority and Fairness: assigns requests to flows and priority levels, using stored FlowSchemas. */
export class FlowController {
  readonly #options: FlowControllerOptions;
  readonly #levels = new Map<string, PriorityLevel>();
  readonly #counts = new Map<string, FlowCount>();
  #cancel = (): void => {};
  #schemas: readonly FlowSchema[] = [];
  #known: readonly [schemas: number, levels: number] = [-1, -1];

  constructor(options: FlowControllerOptions) {
    this.#options = options;
  }

  /** Starts to redistribute seats among the levels periodically. */
  start(): void {
    this.#cancel = this.#options.clock.every(borrowPeriodMs, () => this.borrow());
  }

  stop(): void {
    this.#cancel();
  }

  nowMs(): number {
    return this.#options.clock.monotonicMs();
  }

  get levels(): readonly PriorityLevel[] {
    this.#refresh();
    return [...this.#levels.values()];
  }
  get counts(): Iterable<FlowCount> {
    return this.#counts.values();
  }

  #refresh(): void {
    const { schemas, levels, seats, clock } = this.#options;
    if (schemas.changes === this.#known[0] && levels.changes === this.#known[1]) return;
    this.#known = [schemas.changes, levels.changes];
    const configured = withMandatory(
      levels.all(),
      bootstrapOf<PriorityLevelConfiguration>('PriorityLevelConfiguration'),
    );
    const limits = seatLimits(configured, seats);
    const names = new Set<string>();
    for (const [i, configuration] of configured.entries()) {
      const name = configuration.metadata?.name ?? '';
      names.add(name);
      const level = this.#levels.getOrInsertComputed(name, () => new PriorityLevel(configuration, clock));
      level.reconfigure(configuration, limits[i] ?? { nominal: 0, min: 0, max: 0 });
    }
    // Forget deleted levels. Queued requests still refer to their level, which keeps serving them.
    for (const name of this.#levels.keys()) if (!names.has(name)) this.#levels.delete(name);
    const all = withMandatory(schemas.all(), bootstrapOf<FlowSchema>('FlowSchema'));
    this.#schemas = sortedByPrecedence(all).filter(({ spec }) =>
      this.#levels.has(spec?.priorityLevelConfiguration.name ?? ''),
    );
    const flows = new Set(this.#schemas.map(countKey));
    for (const key of this.#counts.keys()) if (!flows.has(key)) this.#counts.delete(key);
  }

  classify(user: User, info: RequestInfo): Classified | undefined {
    this.#refresh();
    const schema = schemaFor(this.#schemas, user, info);
    const level = this.#levels.get(schema?.spec?.priorityLevelConfiguration.name ?? '');
    if (schema === undefined || level === undefined) return undefined;
    return { schema, level, distinguisher: distinguisherOf(schema, user, info) };
  }

  /** Returns how many seats a request takes. A list of many objects takes several. */
  seatsFor({ level }: Classified, info: RequestInfo): number {
    if (level.isExempt || info.name !== '' || (info.verb !== 'list' && info.verb !== 'watch')) return 1;
    const most = Math.min(listSeatsMax, Math.max(1, Math.ceil(level.limits.nominal * seatsFraction)));
    return Math.max(1, Math.min(most, Math.ceil(this.#options.objectsOf(info) / objectsPerSeat)));
  }

  countOf({ schema, level }: Classified): FlowCount {
    const key = countKey(schema);
    let count = this.#counts.get(key);
    if (count === undefined) {
      count = { schema: schema.metadata?.name ?? '', level: level.name, dispatched: 0, rejected: {} };
      this.#counts.set(key, count);
    }
    return count;
  }

  /** Moves unused seats to levels that need them. */
  borrow(): void {
    this.#refresh();
    const limited = [...this.#levels.values()].filter((level) => !level.isExempt);
    const demands = limited.map((level) => ({ ...level.limits, demand: level.takePeakSeats() }));
    for (const [i, seats] of allocateSeats(demands).entries()) {
      const level = limited[i];
      if (level !== undefined) level.seats = seats;
    }
  }
}
