/**
 * Answers /livez, /readyz, /healthz, /metrics/slis and paths such as /readyz/ping, with the same output as
 * k8s.io/apiserver's healthz.
 */
import { asError } from '../../base/message-of.ts';
import { processStartSeconds } from '../../base/metrics/process-metrics.ts';
import type { Log } from '../../base/log.ts';
import { goQuote } from '../../api/meta/go-text.ts';
import { Counts, metric, metricsContentType, Series } from '../../base/metrics/metrics-text.ts';
import type { HealthCheck } from './health-check.ts';
import type { NonResourceRoute } from '../request/non-resource-route.ts';
import { type RequestContext, sendPageNotFound } from '../request/request-context.ts';

const roots = ['/livez', '/readyz', '/healthz'] as const;
type Root = (typeof roots)[number];

const text = 'text/plain; charset=utf-8';

const checkTimeoutMs = 5000;

export interface HealthOptions {
  /** the current checks; post-start hooks may add checks while the server starts */
  readonly checks: () => readonly HealthCheck[];
  readonly log: Log;
  /** resolves after `ms` milliseconds; the signal cancels it */
  readonly sleep: (ms: number, signal: AbortSignal) => Promise<void>;
}

const ping: HealthCheck = { name: 'ping', paths: ['/livez', '/readyz'], check: () => {} };

/** The legacy `/healthz` runs every check; `/livez` and `/readyz` run only those that list their path. */
const checksOf = (options: HealthOptions, root: Root): HealthCheck[] =>
  [ping, ...options.checks()].filter((check) => root === '/healthz' || check.paths.includes(root));

const finished = new Error('the check has ended');

/** Throws if the check does not end in time. */
async function inTime({ sleep }: HealthOptions, running: Promise<void>): Promise<void> {
  const done = new AbortController();
  const late = sleep(checkTimeoutMs, done.signal).then(() => {
    throw new Error(`check timed out after ${checkTimeoutMs} ms`);
  });
  try {
    await Promise.race([running, late]);
  } finally {
    done.abort(finished);
  }
}

async function failureOf(options: HealthOptions, check: HealthCheck): Promise<Error | undefined> {
  try {
    const running = check.check();
    if (running !== undefined) await inTime(options, running); // most checks are synchronous
    return undefined;
  } catch (error) {
    return asError(error);
  }
}

/**
 * Counts the results of checks. Logs a failure only if its reason is new, because probes come several times a second,
 * and during a start dozens of checks fail for the same reason.
 */
class Results {
  readonly #last = new Series<number>();
  readonly #total = new Counts();
  readonly #reasons = new Map<string, string>();
  readonly #log: Log;

  constructor(log: Log) {
    this.#log = log;
  }

  text(): string {
    return [
      metric(
        'kubernetes_healthcheck',
        'gauge',
        'The last result of a health check: 1 for success.',
        this.#last.samples,
      ),
      metric('kubernetes_healthchecks_total', 'counter', 'The results of all health checks.', this.#total.samples),
      metric('process_start_time_seconds', 'gauge', 'Start time of the process since unix epoch in seconds.', [
        [{}, processStartSeconds],
      ]),
    ].join('');
  }

  note(root: Root, check: string, failure: Error | undefined): void {
    const type = root.slice(1);
    this.#last.update({ name: check, type }, () => (failure === undefined ? 1 : 0));
    this.#total.add({ name: check, status: failure === undefined ? 'success' : 'error', type });
    const key = `${root}/${check}`;
    if (failure === undefined) this.#reasons.delete(key);
    else {
      const reason = `${root}: ${failure.message}`;
      const isNew = ![...this.#reasons.values()].includes(reason);
      if (isNew) this.#log.warn({ check, error: failure.message }, `${root} check failed`);
      this.#reasons.set(key, reason);
    }
  }
}

async function answerAll(options: HealthOptions, root: Root, results: Results, ctx: RequestContext): Promise<void> {
  const excluded = new Set(ctx.query.getAll('exclude'));
  const checks = checksOf(options, root);
  const lines = await Promise.all(
    checks.map(async (check): Promise<{ line: string; failed: boolean }> => {
      if (excluded.has(check.name)) return { line: `[+]${check.name} excluded: ok`, failed: false };
      const failure = await failureOf(options, check);
      results.note(root, check.name, failure);
      if (failure === undefined) return { line: `[+]${check.name} ok`, failed: false };
      // Anybody may read the response, so the reason goes to the log only.
      return { line: `[-]${check.name} failed: reason withheld`, failed: true };
    }),
  );
  const unknown = [...excluded].filter((name) => !checks.some((check) => check.name === name));
  const body = lines.map(({ line }) => `${line}\n`);
  if (unknown.length > 0) {
    body.push(`warn: some health checks cannot be excluded: no matches for ${unknown.map(goQuote).join(',')}\n`);
  }
  const failed = lines.some((line) => line.failed);
  ctx.reply.header('x-content-type-options', 'nosniff');
  ctx.reply.header('cache-control', 'no-cache, private');
  if (failed) ctx.reply.send(500, text, `${body.join('')}${root.slice(1)} check failed\n`);
  else if (ctx.query.has('verbose')) ctx.reply.send(200, text, `${body.join('')}${root.slice(1)} check passed\n`);
  else ctx.reply.send(200, text, 'ok');
}

async function answerOne(options: HealthOptions, root: Root, ctx: RequestContext): Promise<void> {
  const name = ctx.info.path.slice(root.length + 1);
  const check = checksOf(options, root).find((candidate) => candidate.name === name);
  if (check === undefined) {
    sendPageNotFound(ctx);
    return;
  }
  const failure = await failureOf(options, check);
  if (failure === undefined) ctx.reply.send(200, text, 'ok');
  else ctx.reply.send(500, text, `internal server error: ${failure.message}\n`);
}

export function healthRoutes(options: HealthOptions): NonResourceRoute[] {
  const results = new Results(options.log);
  return [
    ...roots.flatMap((root): NonResourceRoute[] => [
      { path: root, match: 'exact', handle: (ctx) => answerAll(options, root, results, ctx) },
      { path: `${root}/`, match: 'prefix', handle: (ctx) => answerOne(options, root, ctx) },
    ]),
    {
      path: '/metrics/slis',
      match: 'exact',
      handle: (ctx) => ctx.reply.send(200, metricsContentType, results.text()),
    },
  ];
}
