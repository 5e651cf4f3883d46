import { UserError } from '../../base/user-error.ts';
import { writeOutput } from '../../base/print.ts';
import { ApiError, type KubeClient } from '../../client/types.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { podLogs, TooManyLogsError } from '../../client/logs/pod-logs.ts';
import { PodScopeError, scopeOfObject, type PodScope } from '../../client/logs/pod-scope.ts';
import type { LogLine, LogSource } from '../../client/logs/types.ts';
import { clusterOf, refusedAdvice, type KubeAccess } from '../choice/kube-access.ts';
import { colors } from '../colors.ts';
import { pattern, sinceSecondsOf, textFilter, type LineFilter } from './line-filter.ts';
import { lineText, type PodLogFormat } from './line-text.ts';

export interface PodLogsFlags extends KubeAccess, LineFilter {
  readonly follow?: boolean;
  readonly tail?: number;
  readonly output?: string;
  readonly namespace?: string;
  readonly allNamespaces?: boolean;
  readonly selector?: string;
  readonly container?: string;
  readonly previous?: boolean;
  readonly timestamps?: boolean;
  readonly maxLogRequests?: number;
  readonly deleted?: boolean;
}

function formatOf(output: string | undefined): PodLogFormat {
  if (output === undefined || output === 'text') return 'text';
  if (output === 'json' || output === 'raw') return output;
  throw new UserError(`-o ${output} is not supported; use -o text, -o json or -o raw`);
}

async function scopeOf(
  client: KubeClient,
  what: string | undefined,
  flags: PodLogsFlags,
  defaultNamespace: string,
): Promise<PodScope> {
  const namespace = flags.namespace ?? defaultNamespace;
  const labelSelector = flags.selector;
  const [kind = '', name] = what?.split('/') ?? [];
  if (name !== undefined) {
    if (flags.allNamespaces) throw new UserError(`-A cannot be used with ${what}, which is in one namespace: use -n`);
    if (labelSelector !== undefined)
      throw new UserError(`-l cannot be used with ${what}, which already selects its pods`);
    return scopeOfObject(client, kind, name, namespace);
  }
  const wanted = what === undefined ? undefined : pattern(what, 'the pattern');
  return {
    ...(!flags.allNamespaces && { namespace }),
    ...(labelSelector !== undefined && { labelSelector }),
    ...(wanted && { includes: ({ metadata }) => wanted.test(metadata?.name ?? '') }),
  };
}

const signs = { joins: '+', ends: '-', deleted: 'deleted:' } as const;

const nameOf = ({ pod, container }: LogSource): string => `${pod} ${container}`;

const note = (text: string): void => void process.stderr.write(`${colors.dim(text)}\n`);

const placeOf = ({ namespace }: PodScope): string =>
  namespace === undefined ? 'any namespace' : `namespace ${namespace}`;

/** Resolves with true if any log matched. */
async function show(client: KubeClient, scope: PodScope, flags: PodLogsFlags, signal: AbortSignal): Promise<boolean> {
  const isShown = textFilter(flags);
  const format = lineText({
    format: formatOf(flags.output),
    isColored: colors.isColorSupported,
    timestamps: flags.timestamps === true,
    namespaces: flags.allNamespaces === true,
  });
  const wanted = flags.container === undefined ? undefined : pattern(flags.container, '--container');
  let hasLogs = false;
  const lines = podLogs({
    client,
    scope,
    signal,
    follow: flags.follow,
    previous: flags.previous,
    deleted: flags.deleted,
    range: { tailLines: flags.tail, sinceSeconds: sinceSecondsOf(flags.since) },
    sourcesMax: flags.maxLogRequests,
    containers: wanted && { includes: (name) => wanted.test(name) },
    onSource: (source, change) => {
      hasLogs = true;
      if (change !== 'found') note(`${signs[change]} ${nameOf(source)}`);
    },
    onWaiting: () => note(`kuorum: waiting for a matching container in ${placeOf(scope)}`),
    onProblem: (message, source) => {
      note(`kuorum: ${source ? `${nameOf(source)}: ` : ''}${message}`);
      if (!flags.follow) process.exitCode = 1;
    },
  });
  const textOf = (batch: readonly LogLine[]): string =>
    batch
      .filter(({ text }) => isShown(text))
      .map((line) => `${format(line)}\n`)
      .join('');
  for await (const batch of lines) {
    const text = textOf(batch);
    if (text !== '') await writeOutput(text);
  }
  return hasLogs;
}

/**
 * Prints the logs of the pods that `what` and `-l` select. `what` is an object such as `deployment/web`, or a pattern
 * for pod names. `hint` is appended to the error if no pod matches.
 */
export async function printPodLogs(what: string | undefined, flags: PodLogsFlags, hint = ''): Promise<void> {
  const { config, namespace } = clusterOf(flags);
  const client = createKubeClient({ ...config, userAgent: 'kuorum-logs' });
  const abort = new AbortController();
  const stop = (): void => abort.abort();
  process.once('SIGINT', stop).once('SIGTERM', stop);
  try {
    const scope = await scopeOf(client, what, flags, namespace);
    const hasLogs = await show(client, scope, flags, abort.signal);
    if (!hasLogs && !abort.signal.aborted) {
      const place = placeOf(scope);
      throw new UserError(`no matching container has ${flags.previous ? 'a previous run' : 'run'} in ${place}${hint}`);
    }
  } catch (error) {
    if (abort.signal.aborted) return;
    if (error instanceof TooManyLogsError)
      throw new UserError(`${error.message}; select fewer pods or containers, or set --max-log-requests`);
    if (error instanceof ApiError || error instanceof PodScopeError)
      throw new UserError(error.message + refusedAdvice(error), 1, { cause: error });
    throw error;
  } finally {
    await client.close();
  }
}
