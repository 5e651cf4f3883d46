import { seededRandom, type Random } from '../../base/random.ts';
import { bodyOf, patchOf, type Body } from './bodies.ts';
import type { Target } from './discovered.ts';
import { hostileNames, hostileTexts, pick, protoKey } from './hostile-values.ts';
import type { SchemaValues } from './schema-values.ts';

export interface FuzzRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Buffer;
  readonly target: Target;
}

/** Reads a stored object. The fuzzer mutates it to make realistic updates. */
export type Read = (path: string) => Promise<object | undefined>;
type Json = Record<string, unknown>;

const accepts: readonly string[] = [
  'application/json',
  'application/yaml',
  'application/vnd.kubernetes.protobuf',
  'application/json;as=Table;v=v1;g=meta.k8s.io',
  'application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io',
  'application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io,application/json',
  '*/*',
  'text/csv',
  'application/json;as=__proto__;v=v1;g=meta.k8s.io, a/b;;;q=x',
];

const selectors: readonly string[] = [
  'metadata.name=f0',
  'metadata.name!=f0',
  'a=b,c!=d',
  'a in (b,c),!d',
  'a in (',
  String.raw`metadata.name=a\,b`,
  '__proto__=x',
  'constructor',
  ',',
  `${'a=b,'.repeat(5_000)}a=b`,
  '='.repeat(99),
];

const parameters: readonly (readonly [name: string, values: readonly string[]])[] = [
  ['dryRun', ['All', 'Some', '']],
  ['fieldValidation', ['Strict', 'Warn', 'Ignore', 'x']],
  ['fieldManager', ['m', 'x'.repeat(200), '\u0000', 'ü']],
  ['force', ['true', 'false', 'x']],
  ['pretty', ['true', 'x']],
  ['labelSelector', selectors],
  ['fieldSelector', selectors],
  ['limit', ['1', '0', '-1', 'x', '99999999999999999999999']],
  ['continue', ['x', 'eyJ2IjoibWV0YS5rOHMuaW8vdjEiLCJydiI6MSwic3RhcnQiOiIuLi9zZWNyZXRzL3gifQ', '%%', 'bnVsbA', 'W10']],
  ['resourceVersion', ['0', '1', '-1', 'x', '99999999999999999999', '18446744073709551616']],
  ['resourceVersionMatch', ['Exact', 'NotOlderThan', 'x']],
  ['timeoutSeconds', ['1', '0', '-1', 'x']],
  ['timeout', ['1s', '-1s', 'x', '1ns', '99999999h']],
  ['gracePeriodSeconds', ['0', '-1', 'x', '99999999999999']],
  ['propagationPolicy', ['Foreground', 'Orphan', 'x']],
  ['orphanDependents', ['true', 'x']],
  ['sendInitialEvents', ['true', 'x']],
  ['allowWatchBookmarks', ['true']],
  ['container', ['x', '../..']],
  ['command', ['sh']],
  ['tailLines', ['-1', 'x']],
  ['includeObject', ['Object', 'x']],
];

function queryOf(random: Random): string {
  const query = new URLSearchParams();
  for (let count = random.below(4) - 1; count > 0; count--) {
    const [name, values] = pick(random, parameters);
    query.append(name, pick(random, random.below(12) === 0 ? hostileTexts : values).replaceAll('\ud800', ''));
  }
  const text = query.toString().replaceAll(encodeURIComponent(protoKey), '__proto__');
  return text === '' ? '' : `?${random.below(40) === 0 ? `${text}&%zz` : text}`;
}

const inPath = (name: string): string =>
  encodeURIComponent(name.replaceAll('\ud800', '')).replaceAll(encodeURIComponent(protoKey), '__proto__');

/** Copies `base` and sets its name, removing `generateName`. Its apiVersion and kind default to the target's. */
function named(target: Target, base: object, name: string): Json {
  const { group, version, kind } = target;
  const metadata = { ...(base as { metadata?: object }).metadata } as Json;
  delete metadata['generateName'];
  const apiVersion = group === '' ? version : `${group}/${version}`;
  return { apiVersion, kind, ...base, metadata: { ...metadata, name } };
}

/** Resources whose object names cannot be chosen freely, because they depend on the object's content. */
const namedByContent = new Set(['apiservices', 'customresourcedefinitions', 'ipaddresses', 'csidrivers']);

/**
 * Makes the requests of a run. The same seed and index give the same request, except for data copied from stored
 * objects.
 */
export class RequestSource {
  readonly #seed: number;
  readonly #targets: readonly Target[];
  readonly #schemas: SchemaValues;
  readonly #read: Read;

  constructor(seed: number, targets: readonly Target[], schemas: SchemaValues, read: Read) {
    this.#seed = seed;
    this.#targets = targets;
    this.#schemas = schemas;
    this.#read = read;
  }

  async request(index: number): Promise<FuzzRequest> {
    const random = seededRandom(Math.imul(this.#seed + 1, 0x9e3779b1) ^ index);
    for (let i = 0; i < 3; i++) random.next();
    const target = pick(random, this.#targets);
    const { group, version, kind } = target;
    const valid = pick(random, target.examples);
    const own = (valid as { metadata?: { name?: string } }).metadata?.name;
    const usual = own !== undefined && namedByContent.has(target.resource) ? own : `f${random.below(3)}`;
    const name = random.below(25) === 0 ? pick(random, hostileNames) : usual;
    const schema = this.#schemas.ofKind(group, version, kind);
    const mutate = (object: Json): Json => {
      let value: unknown = object;
      for (let times = random.below(4); times > 0; times--) value = this.#schemas.mutate(random, value, schema);
      return typeof value === 'object' && value !== null ? (value as Json) : { value };
    };
    const subresource =
      target.subresources.length > 0 && random.below(3) === 0 ? `/${pick(random, target.subresources)}` : '';
    const at = `${target.path}/${inPath(name)}${subresource}`;
    const object = named(target, valid, name);
    const finish = (method: string, path: string, body?: Body): FuzzRequest => ({
      method,
      path: path + queryOf(random),
      headers: {
        accept: random.below(3) === 0 ? pick(random, accepts) : 'application/json',
        ...(body && { 'content-type': random.below(40) === 0 ? 'text/csv' : body.contentType }),
      },
      ...(body && { body: body.bytes }),
      target,
    });
    const action = random.below(20);
    if (action < 7) {
      return finish('POST', subresource === '' ? target.path : at, bodyOf(random, mutate(object)));
    }
    if (action < 16) {
      const current = ((await this.#read(`${target.path}/${inPath(name)}`)) ?? object) as Json;
      if (action < 11) return finish('PUT', at, bodyOf(random, mutate(current)));
      return finish('PATCH', at, patchOf(random, current, mutate(random.below(2) === 0 ? object : current)));
    }
    if (action === 16) return finish('GET', target.path);
    if (action === 17) return finish('GET', at);
    if (action === 18) return finish('DELETE', random.below(6) === 0 ? target.path : at);
    return finish(
      pick(random, ['HEAD', 'OPTIONS', 'PROPFIND', 'POST', 'GET']),
      at.replace('/v1/', pick(random, ['/v1/watch/', '//v1/', '/v9/', '/v1/%2e%2e/'])),
    );
  }
}
