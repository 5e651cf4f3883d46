import { readFileSync } from 'node:fs';
import { validateHeaderName, validateHeaderValue } from 'node:http';
import { percentDecoded } from '../../../base/http/percent-decoded.ts';
import { lookupTable } from '../../../base/lookup-table.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { ClusterConfig } from '../../state/config/config-schema.ts';
import type { Encoding } from './encode-logs.ts';
import type { Attributes } from './log-record.ts';
import { shownUrl } from '../../../base/http/shown-url.ts';

export type LogKind = 'containers' | 'components' | 'events' | 'audit';

export interface ExportSettings {
  /** `http://127.0.0.1:4318/v1/logs` */
  readonly url: string;
  readonly kinds: readonly LogKind[];
  readonly headers: Readonly<Record<string, string>>;
  readonly encoding: Encoding;
  readonly isGzipped: boolean;
  readonly timeoutMs: number;
  /** attributes that all exported records share */
  readonly attributes: Attributes;
  readonly tls: { readonly ca?: string; readonly cert?: string; readonly key?: string };
  /** warnings about invalid settings that are ignored. None quotes a header, as headers are secret */
  readonly notes: readonly string[];
}

type Pair = readonly [name: string, value: string];
type Environment = Readonly<Record<string, string | undefined>>;

const timeoutMsDefault = 10_000;
const encodings = lookupTable<Encoding>({ 'http/protobuf': 'protobuf', 'http/json': 'json' });

/** True for a valid HTTP header. An invalid one would fail every request, with an error that may quote a secret. */
function isHeader([name, value]: Pair): boolean {
  try {
    validateHeaderName(name);
    validateHeaderValue(name, value);
    return true;
  } catch {
    return false;
  }
}

/** In `otlp.headers`, a comma ends a value only if `name=` or nothing follows it. */
const headerSeparator = /,(?=\s*(?:[\w.-]+\s*=|$))/;

/** Reads `key=value` items with percent-encoded values. Skips invalid items, with a note that names `source`. */
function pairsIn(
  source: string,
  items: readonly string[] | undefined,
  notes: string[],
  isValid: (pair: Pair) => boolean = () => true,
): Record<string, string> {
  const entries = (items ?? []).filter((entry) => entry.trim() !== '');
  const pairs = entries
    .flatMap((pair) => {
      const at = pair.indexOf('=');
      return at < 1 ? [] : [[pair.slice(0, at).trim(), percentDecoded(pair.slice(at + 1).trim())] as const];
    })
    .filter(isValid);
  if (pairs.length < entries.length) notes.push(`${source} has an entry that is not name=value; that entry is ignored`);
  return Object.fromEntries(pairs);
}

/** Returns the name of the variable that applies: the one for logs if it is not empty, or else the general one. */
const variableOf = (setting: string, environment: Environment): string =>
  `OTEL_EXPORTER_OTLP_${environment[`OTEL_EXPORTER_OTLP_LOGS_${setting}`] ? 'LOGS_' : ''}${setting}`;

const isDisabled = (environment: Environment): boolean =>
  environment['OTEL_SDK_DISABLED']?.toLowerCase() === 'true' || environment['OTEL_LOGS_EXPORTER'] === 'none';

/**
 * Returns the URL for logs. Like OpenTelemetry's exporters, it appends `/v1/logs` to the general endpoint, but uses the
 * logs endpoint as it is. Unlike them, it does not append that path to an endpoint that already ends in it.
 */
function urlOf({ endpoint }: ClusterConfig['otlp'], environment: Environment): string | undefined {
  const ofAll = endpoint || environment['OTEL_EXPORTER_OTLP_ENDPOINT'];
  const own = endpoint ? undefined : environment['OTEL_EXPORTER_OTLP_LOGS_ENDPOINT'];
  return own || (ofAll && `${ofAll.replace(/(\/v1\/logs)?\/*$/, '')}/v1/logs`) || undefined;
}

/**
 * Returns where the cluster sends its logs. cluster.yaml and flags override the environment.
 * Undefined if no collector is configured. Throws an Error that names an invalid variable.
 */
export function exportSettingsOf(otlp: ClusterConfig['otlp'], environment: Environment): ExportSettings | undefined {
  if (otlp.endpoint === '' && isDisabled(environment)) return undefined;
  const url = urlOf(otlp, environment)?.replace(/^https?:/i, (scheme) => scheme.toLowerCase());
  if (url === undefined) return undefined;
  if (!/^https?:\/\//.test(url) || !URL.canParse(url))
    throw new Error(`the OTLP endpoint ${shownUrl(url)} is not a URL`);
  const variable = (name: string): string => variableOf(name, environment);
  const setting = (name: string): string | undefined => environment[variable(name)] || undefined;
  const protocol = setting('PROTOCOL') ?? 'http/protobuf';
  const encoding = encodings[protocol];
  if (encoding === undefined) {
    throw new Error(`${variable('PROTOCOL')} is ${protocol}, but must be http/protobuf or http/json`);
  }
  const timeoutMs = Number(setting('TIMEOUT') ?? timeoutMsDefault);
  if (!(timeoutMs > 0))
    throw new Error(
      `${variable('TIMEOUT')} is ${setting('TIMEOUT')}, but must be a positive number of milliseconds, such as 10000`,
    );
  const notes: string[] = [];
  const compression = setting('COMPRESSION') ?? 'gzip';
  if (compression !== 'gzip' && compression !== 'none')
    notes.push(`${variable('COMPRESSION')} must be gzip or none, not ${compression}; logs are sent with gzip`);
  return {
    url,
    kinds: otlp.logs as readonly LogKind[],
    headers: {
      ...pairsIn(variable('HEADERS'), setting('HEADERS')?.split(','), notes, isHeader),
      ...pairsIn(
        'otlp.headers',
        otlp.headers.flatMap((item) => item.split(headerSeparator)),
        notes,
        isHeader,
      ),
    },
    encoding,
    isGzipped: compression !== 'none',
    timeoutMs,
    attributes: pairsIn('OTEL_RESOURCE_ATTRIBUTES', environment['OTEL_RESOURCE_ATTRIBUTES']?.split(','), notes),
    tls: tlsOf(environment),
    notes,
  };
}

function tlsOf(environment: Environment): ExportSettings['tls'] {
  const names = { ca: 'CERTIFICATE', cert: 'CLIENT_CERTIFICATE', key: 'CLIENT_KEY' };
  const files = Object.entries(names).flatMap(([part, name]) => {
    const variable = variableOf(name, environment);
    const file = environment[variable];
    if (!file) return [];
    try {
      return [[part, readFileSync(file, 'utf8')] as const];
    } catch (error) {
      throw new Error(`${variable}: ${messageOf(error)}`, { cause: error });
    }
  });
  return Object.fromEntries(files);
}

/** Returns the kinds of logs to export. Invalid settings give an empty list; the balancer's process logs the error. */
export function exportedKinds(otlp: ClusterConfig['otlp'], environment: Environment): readonly LogKind[] {
  try {
    return exportSettingsOf(otlp, environment)?.kinds ?? [];
  } catch {
    return [];
  }
}
