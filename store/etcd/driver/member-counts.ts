import type { Clock } from '../../../base/clock.ts';
import { DurationHistogram } from '../../../base/metrics/duration-histogram.ts';
import type { Log } from '../../../base/log.ts';
import { type CallContext, type Method, type Traffic, GrpcError, grpcCode } from '../../../wire/grpc/server.ts';

/** Counts the calls of one method. */
export class CallCounts {
  readonly path: string;
  readonly kind: Method['kind'];
  readonly durations = new DurationHistogram();
  started = 0;
  /** the number of calls by status code */
  readonly handled: number[] = Array.from<number>({ length: grpcCode.unauthenticated + 1 }).fill(0);

  constructor({ path, kind }: Pick<Method, 'path' | 'kind'>) {
    this.path = path;
    this.kind = kind;
  }
}

/** A member's counters since its start, for /metrics. */
export class MemberCounts {
  readonly healthChecks = { good: 0, bad: 0 };
  /** returns the bytes received and sent on the client port */
  traffic: () => Traffic = () => ({ receivedBytes: 0, sentBytes: 0 });
  readonly #probes = new Map<string, { kind: string; name: string; good: number; bad: number; last: boolean }>();
  readonly #calls: CallCounts[] = [];
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #slowRequestMs: number;

  /** Logs a warning for each unary request that takes `slowRequestMs` or longer, like etcd; 0 disables that. */
  constructor(clock: Clock, log: Log, slowRequestMs = 0) {
    this.#clock = clock;
    this.#log = log;
    this.#slowRequestMs = slowRequestMs;
  }

  /** Wraps the methods to count their calls. */
  counting(methods: readonly Method[]): Method[] {
    return methods.map((method) => this.#counting(method));
  }

  get calls(): readonly CallCounts[] {
    return this.#calls;
  }

  get probes(): Iterable<{ kind: string; name: string; good: number; bad: number; last: boolean }> {
    return this.#probes.values();
  }

  probe(kind: string, name: string, good: boolean): void {
    const key = `${kind}/${name}`;
    const probe = this.#probes.getOrInsert(key, { kind, name, good: 0, bad: 0, last: good });
    probe[good ? 'good' : 'bad']++;
    probe.last = good;
  }

  #counting(method: Method): Method {
    const counts = new CallCounts(method);
    this.#calls.push(counts);
    const handle = method.handle as (first: unknown, call: unknown) => unknown;
    const ended = (code: number, startMs: number, call: CallContext): void => {
      if (method.kind === 'unary') this.#observe(counts, this.#clock.monotonicMs() - startMs, call);
      // check the signal, because a stream's handler returns without an error when its client cancels
      counts.handled[method.kind !== 'unary' && call.signal.aborted ? grpcCode.cancelled : code]!++;
    };
    const counted = (first: unknown, second: CallContext | undefined): unknown => {
      counts.started++;
      const startMs = this.#clock.monotonicMs();
      const call = second ?? (first as CallContext);
      let result: unknown;
      try {
        result = handle(first, second);
      } catch (error) {
        ended(codeOf(error), startMs, call);
        throw error;
      }
      // count without delaying the response
      if (result instanceof Promise) {
        result.then(
          () => ended(grpcCode.ok, startMs, call),
          (error: unknown) => ended(codeOf(error), startMs, call),
        );
      } else ended(grpcCode.ok, startMs, call);
      return result;
    };
    return { ...method, handle: counted } as Method;
  }

  #observe({ durations, path }: CallCounts, tookMs: number, call: CallContext): void {
    durations.observe(tookMs);
    const expectedMs = this.#slowRequestMs;
    if (expectedMs <= 0 || tookMs < expectedMs) return;
    this.#log.warn({ method: path, remote: call.peer, tookMs: Math.round(tookMs), expectedMs }, 'slow request');
  }
}

const codeOf = (error: unknown): number => (error instanceof GrpcError ? error.code : grpcCode.unknown);
