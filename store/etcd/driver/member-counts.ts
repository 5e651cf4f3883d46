import type { Clock } from '../../../base/clock.ts';
import { DurationHistogram } from '../../../base/duration-histogram.ts';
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
  /** the traffic of the client port since the start */
  traffic: () => Traffic = () => ({ receivedBytes: 0, sentBytes: 0 });
  readonly #probes = new Map<string, { kind: string; name: string; good: number; bad: number; last: boolean }>();
  readonly #calls: CallCounts[] = [];
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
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
    const probe = this.#probes.get(key) ?? { kind, name, good: 0, bad: 0, last: good };
    this.#probes.set(key, probe);
    probe[good ? 'good' : 'bad']++;
    probe.last = good;
  }

  #counting(method: Method): Method {
    const counts = new CallCounts(method);
    this.#calls.push(counts);
    const handle = method.handle as (first: unknown, call: unknown) => unknown;
    const counted = (first: unknown, call: unknown): unknown => {
      counts.started++;
      const startMs = this.#clock.monotonicMs();
      const ended = (code: number): void => {
        const isUnary = method.kind === 'unary';
        if (isUnary) counts.durations.observe(this.#clock.monotonicMs() - startMs);
        // a stream's handler ends normally when its client cancels
        counts.handled[!isUnary && (first as CallContext).signal.aborted ? grpcCode.cancelled : code]!++;
      };
      const failed = (error: unknown): void => ended(error instanceof GrpcError ? error.code : grpcCode.unknown);
      let result: unknown;
      try {
        result = handle(first, call);
      } catch (error) {
        failed(error);
        throw error;
      }
      // count without delaying the answer
      if (result instanceof Promise) void result.then(() => ended(grpcCode.ok), failed);
      else ended(grpcCode.ok);
      return result;
    };
    return { ...method, handle: counted } as Method;
  }
}
