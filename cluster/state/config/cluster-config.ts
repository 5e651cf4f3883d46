import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { Composer, LineCounter, Parser, isAlias, isMap, isScalar, isSeq, visit } from 'yaml';
import type { Document, Node, YAMLMap } from 'yaml';
import { mebibyte, readText } from '../../../base/files/read-text.ts';
import { withFirstErrors } from '../../../base/text/yaml-errors.ts';
import { UserError } from '../../../base/user-error.ts';
import { withFlagPaths } from './component-flags.ts';
import { valuesOf, type KeyValues } from './config-values.ts';
import { configSchema, type ClusterConfig } from './config-schema.ts';
import { closest, didYouMean } from '../../../base/text/suggest.ts';
import { homePath } from './home-path.ts';
import { completeNetwork } from './network-ranges.ts';
import { adviceForOtherTool } from './other-tools.ts';
import { isStringOrStrings, type Outcome, type Rule, type TreeRule, type Written, type WrittenMap } from './rule.ts';

type AnyRule = Rule<unknown> | TreeRule<unknown>;
interface SchemaLevel {
  readonly [key: string]: AnyRule | SchemaLevel;
}
const isRule = (entry: AnyRule | SchemaLevel): entry is AnyRule => 'fallback' in entry;

interface Reading {
  readonly path: string;
  readonly lines: LineCounter;
  /** the node that each alias stands for */
  readonly targets: Map<unknown, Node | undefined>;
  /** the full names of the keys that have a value */
  readonly given: string[];
  /** the number of values read so far; see `valuesMax` */
  values: number;
}

/** Truncates a value for an error message, because values can have any length. */
const shortened = (text: string): string => (text.length > 2000 ? `${text.slice(0, 500)}…` : text);

function refuse(reading: Reading, node: Node | undefined | null, problem: string): never {
  const line = node?.range ? reading.lines.linePos(node.range[0]).line : 1;
  throw new UserError(`${reading.path}:${line}: ${shortened(problem)}`);
}

/** Limits the number of values read, because YAML aliases can expand a small file enormously, or form a cycle. */
const valuesMax = 100_000;
const depthMax = 10;

function writtenOf(node: unknown, reading: Reading, depth = 0): Written {
  const target = isAlias(node) ? reading.targets.get(node) : node;
  if (++reading.values > valuesMax || depth > depthMax)
    refuse(reading, node as Node, 'too many values, or nested too deeply');
  const inner = (item: unknown): Written => writtenOf(item, reading, depth + 1);
  if (isSeq(target)) return target.items.map(inner);
  if (isMap(target))
    return Object.fromEntries(target.items.map(({ key, value }) => [inner(key), inner(value)])) as WrittenMap;
  if (!isScalar(target)) return '';
  return typeof target.value === 'string' ? target.value : (target.source ?? JSON.stringify(target.value));
}

function readValue(rule: AnyRule, written: Written): Outcome<unknown> {
  if ('readTree' in rule) return rule.readTree(written);
  return isStringOrStrings(written) ? rule.read(written) : { problem: 'must be a single value or a list, not a map' };
}

/** Returns the schema's spelling of a key. Keys in the file are case-insensitive. */
const nameOf = (key: unknown, known: readonly string[]): string | undefined => {
  const written = isScalar(key) ? String(key.value).toLowerCase() : '';
  return known.find((name) => name.toLowerCase() === written);
};

function readLevel(map: YAMLMap | undefined, schema: SchemaLevel, at: string, reading: Reading): unknown {
  const known = Object.keys(schema);
  for (const pair of map?.items ?? []) {
    if (nameOf(pair.key, known) !== undefined) continue;
    const key = isScalar(pair.key) ? String(pair.key.value) : '';
    const hint = didYouMean(key, known);
    refuse(reading, pair.key as Node, `unknown key "${at}${key}"; valid keys: ${known.join(', ')}${hint}`);
  }
  const entries = Object.entries(schema).map(([key, entry]) => {
    const node = map?.items.find((pair) => nameOf(pair.key, known) === key)?.value as Node | undefined;
    const empty = node === undefined || node === null || (isScalar(node) && node.value === null);
    if (!isRule(entry)) {
      if (!empty && !isMap(node))
        refuse(reading, node, `${at}${key} must be a map with keys such as ${Object.keys(entry)[0]}`);
      return [key, readLevel(empty ? undefined : (node as YAMLMap), entry, `${at}${key}.`, reading)];
    }
    if (empty) return [key, entry.fallback];
    reading.given.push(`${at}${key}`);
    const result = readValue(entry, writtenOf(node, reading));
    return 'problem' in result ? refuse(reading, node, `${at}${key} ${result.problem}`) : [key, result.value];
  });
  return Object.fromEntries(entries) as unknown;
}

function documentOf(source: string, { path, lines }: Reading): Document.Parsed {
  const tokens = new Parser(lines.addNewLine).parse(source);
  const [document, second] = withFirstErrors(new Composer({ uniqueKeys: false }), tokens, source.length);
  const broken = document?.errors[0];
  if (document !== undefined && broken === undefined && second === undefined) return document;
  const { line } = lines.linePos(broken?.pos[0] ?? second?.range[0] ?? 0);
  const reason = broken?.message ?? 'the file has several documents, and only one is allowed';
  throw new UserError(`${path}:${line}: ${reason.includes('call stack') ? 'nested too deeply' : shortened(reason)}`);
}

/** Resolves aliases and refuses duplicate keys. We do both ourselves, because `yaml` would take quadratic time. */
function resolve(document: Document, reading: Reading): void {
  const anchors = new Map<string, Node>();
  visit(document, {
    Node(_, node, parents) {
      if (parents.length > 4 * depthMax) refuse(reading, node, 'too many values, or nested too deeply');
      if (isAlias(node) && !anchors.has(node.source))
        refuse(reading, node, `the alias *${node.source} has no anchor; put quotes around a value that begins with *`);
      if (isAlias(node)) reading.targets.set(node, anchors.get(node.source));
      else if (node.anchor !== undefined) anchors.set(node.anchor, node);
      const keys = new Set<string>();
      for (const { key } of isMap(node) ? node.items : []) {
        if (!isScalar(key)) continue;
        const name = String(key.value).toLowerCase();
        if (keys.has(name)) refuse(reading, key, 'Map keys must be unique');
        keys.add(name);
      }
    },
  });
}

/** Parses a cluster.yaml. Errors read `file:line: reason`. Appends the keys that the file sets to `given`. */
export function parseClusterConfig(source: string, path: string, given: string[] = []): ClusterConfig {
  const lines = new LineCounter();
  const reading: Reading = { path, lines, targets: new Map(), given, values: 0 };
  const document = documentOf(source, reading);
  resolve(document, reading);
  const root = isScalar(document.contents) && document.contents.value === null ? null : document.contents;
  if (root !== null && !isMap(root)) refuse(reading, root, 'expected keys with values, such as "replicas: 3"');
  if (root?.has('apiVersion')) {
    const top = root.items.filter(
      ({ key }) => isScalar(key) && /^(apiVersion|kind|nodes|servers|agents)$/.test(String(key.value)),
    );
    const advice = adviceForOtherTool(
      Object.fromEntries(top.map(({ key, value }) => [String(key), writtenOf(value, reading)])),
    );
    if (advice !== undefined) refuse(reading, root, advice);
  }
  const read = readLevel(root ?? undefined, configSchema, '', reading) as ClusterConfig;
  const config = { ...read, network: completeNetwork(read.network) };
  if (config.timeouts.election < 5 * config.timeouts.heartbeat) {
    refuse(
      reading,
      root?.get('timeouts', true),
      `timeouts.election (${config.timeouts.election}ms) must be at least 5 times timeouts.heartbeat (${config.timeouts.heartbeat}ms)`,
    );
  }
  return config;
}

/** Makes the paths in the configuration absolute. Relative paths start at `folder`. */
function withPaths(config: ClusterConfig, folder: string): ClusterConfig {
  const { nodes, cloud, dataDir, flags, otlp, schedulerConfig, store } = config;
  const file = (path: string): string => path && homePath(path, folder);
  const all = (paths: readonly string[]): string[] => paths.map((path) => homePath(path, folder));
  const components = Object.entries(flags).map(([name, own]) => [name, withFlagPaths(own, folder)]);
  const isFile = cloud !== 'local' && cloud !== 'external';
  return {
    ...config,
    flags: Object.fromEntries(components) as typeof flags,
    nodes: {
      ...nodes,
      kubeletConfig: file(nodes.kubeletConfig),
      writablePaths: all(nodes.writablePaths),
      readablePaths: all(nodes.readablePaths),
    },
    otlp: { ...otlp, auditPolicy: file(otlp.auditPolicy) },
    store: { ...store, caFile: file(store.caFile), certFile: file(store.certFile), keyFile: file(store.keyFile) },
    schedulerConfig: file(schedulerConfig),
    dataDir: homePath(dataDir, folder),
    cloud: isFile ? homePath(cloud, folder) : cloud,
  };
}

/** The settings of a cluster.yaml. */
export interface Description {
  /** all settings, with defaults for the keys that the file omits, and with absolute paths */
  readonly config: ClusterConfig;
  /** the keys that the file sets */
  readonly given: KeyValues;
}

/** Reads `file`. If it is undefined, returns the defaults, with paths resolved against `folder`. */
export function loadDescription(file: string | undefined, folder = '.'): Description {
  if (file === undefined) return { config: withPaths(parseClusterConfig('', ''), folder), given: {} };
  const path = homePath(file);
  if (!existsSync(path)) throw new UserError(`${file}: no such file`);
  const keys: string[] = [];
  const config = withPaths(parseClusterConfig(readText(path, mebibyte), file, keys), dirname(path));
  if (config.nodes.writablePaths.includes('/')) throw new UserError(`${file}: nodes.writablePaths must not name /`);
  return { config, given: valuesOf(config, keys) };
}

/** True if an entry (a top-level key and all text up to the next key) clearly has nothing to do with `dataDir`. */
function isOtherEntry(entry: string, hasDataDir: boolean): boolean {
  const [, key = '', colon] = /^["']?(\w*)[\w"'-]*(:)?/.exec(entry) ?? [];
  // if the file has no dataDir, an unknown key such as `folder` may be an attempt to set it
  const isOtherKey = closest(key, Object.keys(configSchema)) !== undefined || (hasDataDir && colon !== undefined);
  // a second YAML document or a merge conflict could affect any key, including dataDir
  const isUncertain = /data.?dir|^---|^<<</im.test(entry);
  return isOtherKey && !isUncertain && entry.split(/[^\w-]/).every((word) => closest(word, ['dataDir']) === undefined);
}

/**
 * Extracts `dataDir` from an invalid cluster.yaml, even one with syntax errors: drops the entries of other keys, and
 * parses the rest. Undefined if the rest is still invalid, because then the mistake may affect `dataDir`.
 */
export function certainDataDir(file: string): string | undefined {
  const path = homePath(file);
  try {
    const source = readText(path, mebibyte).replace(/^[ \t]*#.*/gm, '');
    const hasDataDir = /^dataDir:/im.test(source);
    const entries = source.split(/\n(?=["'\w])/).filter((entry) => !isOtherEntry(entry, hasDataDir));
    return homePath(parseClusterConfig(entries.join('\n'), path).dataDir, dirname(path));
  } catch {
    return undefined; // the caller reports the file's first mistake
  }
}
