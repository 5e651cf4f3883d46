import pLimit from 'p-limit';
import { allContainerStatuses } from '../api/pods/containers.ts';
import type { ConfigMap, Pod } from '../api/types/core-v1.ts';
import { timeoutSignal } from '../base/time/timeout.ts';
import { configMaps, resourcePath, secrets } from '../client/resources.ts';
import type { KubeClient } from '../client/types.ts';
import type { Cause } from './model/causes/cause.ts';
import { namespaceOf, type ClusterView } from './model/causes/cluster-view.ts';
import { containersIn, requiredBy } from './model/causes/spec-references.ts';
import { findMistake } from './model/mistakes/find-mistake.ts';
import type { Mistake, Source } from './model/mistakes/suspect.ts';

const configMapsMax = 20;
const readsAtOnceMax = 20;
const timeoutMs = 5000;
/** Secret values shorter than this are not redacted, because they would match parts of too many ordinary words. */
const hiddenLengthMin = 4;

type Hide = (text: string) => string;

const decoded = (data: Readonly<Record<string, string>> = {}): [string, string][] =>
  Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64').toString()]);

/** Reads a ConfigMap or Secret. Returns an empty list if it is absent, or the user may not read it. */
async function readSource(
  client: KubeClient,
  namespace: string,
  kind: Source['kind'],
  name: string,
): Promise<Source[]> {
  const path = resourcePath(kind === 'Secret' ? secrets : configMaps, namespace, name);
  const object = await client.request<ConfigMap>('GET', path, undefined, timeoutSignal(timeoutMs)).catch(() => {});
  if (object === undefined) return [];
  const { data = {}, binaryData } = object;
  const entries = kind === 'Secret' ? decoded(data) : [...Object.entries(data), ...decoded(binaryData)];
  return [{ kind, name, values: new Map(entries) }];
}

function withoutSecrets(lines: readonly string[], sources: readonly Source[]): string[] {
  const values = sources
    .flatMap(({ kind, values }) => (kind === 'Secret' ? [...values.values()] : []))
    .flatMap((value) => value.split('\n').map((line) => line.trim()))
    .filter((value) => value.length >= hiddenLengthMin)
    .sort((a, b) => b.length - a.length);
  return lines.map((line) => values.reduce((text, value) => text.replaceAll(value, '(hidden)'), line));
}

/** Returns a function that redacts the parts of a text that quote one of `outputs`, and leaves other words alone. */
function hiderOf(outputs: readonly ({ message?: string } | undefined)[], sources: readonly Source[]): Hide {
  const quotes = outputs.flatMap((each) => each?.message?.trim() || []).sort((a, b) => b.length - a.length);
  const hidden = withoutSecrets(quotes, sources);
  return (text) => quotes.reduce((rest, quote, i) => rest.replaceAll(quote, () => hidden[i]!), text);
}

/**
 * Searches a failing container's log, ConfigMaps and Secrets for a configuration error that explains the failure.
 * It never returns the Secrets' values, and redacts them from the returned log lines. `hide` redacts them from a text
 * that quotes the container's termination message or the output of its probes.
 */
export async function inspectContainer(
  client: KubeClient,
  cluster: ClusterView,
  pod: Pod,
  { log, field = '' }: Pick<Cause, 'log' | 'field'>,
  logged: readonly string[],
): Promise<{ readonly lines: readonly string[]; readonly mistake?: Mistake; readonly hide?: Hide }> {
  const [container, path = ''] =
    containersIn(pod.spec).find(([{ name }, at]) =>
      log ? name === log.container : `${field}.`.startsWith(`${at}.`),
    ) ?? [];
  const { state, lastState } = allContainerStatuses(pod).find(({ name }) => name === container?.name) ?? {};
  const states = [state?.waiting, state?.terminated, lastState?.terminated];
  const refusal = states.find((each) =>
    /^(StartError|ContainerCannotRun|(Run|Create)ContainerError)$/.test(each?.reason ?? ''),
  )?.message;
  if (container === undefined || (log === undefined && refusal === undefined)) return { lines: logged };
  const namespace = namespaceOf(pod);
  const mounted = pod.spec?.volumes?.filter(({ name }) => container.volumeMounts?.some((each) => each.name === name));
  const references = requiredBy({ containers: [container], volumes: mounted }, namespace, true);
  const distinct = [...new Map(references.map((each) => [`${each.kind}/${each.name}`, each])).values()];
  const skipped = distinct.filter(({ kind }) => kind === 'ConfigMap').slice(configMapsMax);
  const limit = pLimit(readsAtOnceMax);
  // read every Secret, because the log may show the value of any of them
  const reads = distinct
    .filter((each) => !skipped.includes(each))
    .flatMap(({ kind, name }) =>
      kind === 'Secret' || kind === 'ConfigMap' ? [limit(readSource, client, namespace, kind, name)] : [],
    );
  const sources = (await Promise.all(reads)).flat();
  const lines = withoutSecrets(logged, sources);
  // a simulated container's log begins with a notice, which is not the program's
  const own = lines.filter((line) => !line.startsWith('kuorum-embedded: '));
  const said = log === undefined ? withoutSecrets([refusal ?? ''], sources) : own;
  const mistake = findMistake({ pod, container, path, lines: said, sources, cluster }, log !== undefined);
  const probes = cluster.events(pod).filter(({ reason }) => reason === 'Unhealthy');
  return { lines, mistake, hide: hiderOf([...states, ...probes], sources) };
}
