/**
 * The YAML reader for request bodies, manifests, kubeconfigs and configuration files. It returns
 * the same JSON values as sigs.k8s.io/yaml. The package `yaml` parses the syntax, and yaml-scalar.ts resolves unquoted
 * values.
 */
import { Composer, CST, Lexer, LineCounter, Parser, isAlias, isMap, isScalar, isSeq, stringify } from 'yaml';
import { largeIntegerOf, roundedIfLarge } from '../meta/large-integer.ts';
import type { Document, Pair, ParsedNode, Scalar, ScalarTag, ToStringOptions } from 'yaml';
import { withFirstErrors } from '../../base/text/yaml-errors.ts';
import { withLineFeeds } from '../../base/text/yaml-text.ts';
import { setOwn } from '../meta/clone.ts';
import { JsonSyntaxError, nestingMax, plain, scanJson } from './json-scanner.ts';
import { plainScalar } from './yaml-scalar.ts';

/**
 * The maximum number of YAML tokens in a request body. Parsing this many tokens already blocks a server for seconds. A
 * typical manifest of 3 MiB has fewer tokens.
 */
const bodyTokensMax = 750_000;
/** the maximum length of a YAML text; far larger than any API object */
const fileLengthMax = 16 * 1024 * 1024;

export interface ParsedYaml {
  value: unknown;
  /** a message per duplicate key, such as `line 3: key "a" already set in map`; `value` keeps the last occurrence */
  duplicates: string[];
}

const refusal = (text: string, cause?: unknown): JsonSyntaxError => new JsonSyntaxError(`yaml: ${text}`, { cause });

/** The private members of a Lexer that `lenientLexer` uses. */
interface LexerInternals {
  indentNext: number;
  readonly flowLevel: number;
  peek(length: number): string;
  atLineEnd(): boolean;
  parseLineStart: () => Generator<string, unknown>;
  parseQuotedScalar: () => Generator<string, unknown>;
  parseFlowCollection: () => Generator<string, unknown>;
  charAt: (offset: number) => string | undefined;
}

/**
 * go-yaml accepts more than the package `yaml`, such as any indentation inside quotes and brackets, and manifests rely
 * on it. The package has no option for that, so this function patches its lexer.
 */
function lenientLexer(): Lexer {
  const lexer = new Lexer();
  const inner = lexer as unknown as LexerInternals;
  for (const name of ['parseQuotedScalar', 'parseFlowCollection'] as const) {
    const step = inner[name];
    inner[name] = function* () {
      const { indentNext } = inner;
      inner.indentNext = 0;
      const next = yield* step.call(inner);
      inner.indentNext = indentNext;
      return next;
    };
  }
  const { charAt, parseLineStart } = inner;
  // the single dash in `[wget, -O, -]` is a string, so hide it from the lexer's check for indicators
  inner.charAt = (offset) =>
    offset === 0 && inner.flowLevel > 0 && /^-[,\]}]/.test(inner.peek(2)) ? '' : charAt.call(inner, offset);
  // a comment or an empty line between a key and its value does not end the indented block
  inner.parseLineStart = function* () {
    const { indentNext } = inner;
    const isBlank = inner.atLineEnd();
    const next = yield* parseLineStart.call(inner);
    if (isBlank) inner.indentNext = indentNext;
    return next;
  };
  return lexer;
}

/** go-yaml accepts the escape `\'` in double quotes, which YAML does not define. */
const withPlainApostrophes = (lexeme: string): string =>
  lexeme.startsWith('"') ? lexeme.replaceAll(/\\./g, (escape) => (escape === "\\'" ? "'" : escape)) : lexeme;

function* tokensOf(text: string, lines: LineCounter): Generator<CST.Token, void> {
  const parser = new Parser(lines.addNewLine);
  lines.addNewLine(0);
  let isUnquoted = false;
  for (const lexeme of lenientLexer().lex(text)) {
    yield* parser.next(isUnquoted ? lexeme : withPlainApostrophes(lexeme));
    isUnquoted = lexeme === CST.SCALAR; // this marker comes before each plain scalar and block scalar
  }
  yield* parser.end();
}

/**
 * True if the text has more than `most` tokens. Counting tokens is much faster than parsing. A short text is not even
 * lexed, because a character produces at most two tokens.
 */
function hasMoreTokens(text: string, most: number): boolean {
  if (text.length * 2 <= most) return false;
  let count = 0;
  for (const _ of lenientLexer().lex(text)) if (++count > most) return true;
  return false;
}

/** go-yaml's limit for the share of values that come from aliases: 99 % of a small document, 10 % of a huge one. */
const aliasShareMax = (values: number): number => Math.max(0.1, 0.99 - 0.89 * Math.max(0, (values - 4e5) / 36e5));

const exactIfLarge = (value: unknown): unknown => largeIntegerOf(value) ?? value;

const tagTypes: Readonly<Record<string, string>> = { int: 'number', float: 'number', bool: 'boolean', null: 'object' };

function scalarValue({ source: written, type, tag }: Scalar.Parsed): unknown {
  // an escape can give half a surrogate pair, which the round trip turns into U+FFFD
  const source = type === 'QUOTE_DOUBLE' ? Buffer.from(written).toString() : written;
  if (tag === undefined) return type === 'PLAIN' ? plainScalar(source) : source;
  const name = tag.replace('tag:yaml.org,2002:', '');
  if (name === 'binary') return Buffer.from(source, 'base64').toString();
  if (!Object.hasOwn(tagTypes, name)) return source;
  const value = plainScalar(source);
  if (typeof roundedIfLarge(value) !== tagTypes[name]) throw refusal(`cannot decode \`${source}\` as a !!${name}`);
  return value;
}

/** Converts the nodes of one document to JSON values. Each alias becomes a copy. */
class Converter {
  readonly duplicates: string[] = [];
  readonly #lineOf: (offset: number) => number;
  readonly #anchors = new Map<string, ParsedNode>();
  /** an anchor may be redefined, so each alias remembers the node that it first resolved to */
  readonly #targets = new Map<ParsedNode, ParsedNode>();
  #values = 0;
  #copies = 0;
  #aliasDepth = 0;

  constructor(lineOf: (offset: number) => number) {
    this.#lineOf = lineOf;
  }

  value(node: ParsedNode | null, depth: number): unknown {
    if (node === null) return null;
    if (depth > nestingMax) throw refusal('exceeded max depth');
    this.#values++;
    if (this.#aliasDepth === 0 && node.anchor !== undefined) this.#anchors.set(node.anchor, node);
    if (this.#aliasDepth > 0 && ++this.#copies > 1000 && this.#copies / this.#values > aliasShareMax(this.#values)) {
      throw refusal('document contains excessive aliasing');
    }
    if (isAlias(node)) return this.#copy(node, node.source, depth);
    if (isSeq(node)) return node.items.map((item) => this.value(item, depth + 1));
    if (isMap(node)) return this.#object(node.items, depth);
    const value = scalarValue(node);
    if (typeof value !== 'number' || Number.isFinite(value)) return value;
    throw new JsonSyntaxError(`json: unsupported value: ${value > 0 ? '+Inf' : value < 0 ? '-Inf' : 'NaN'}`);
  }

  #copy(alias: ParsedNode, name: string, depth: number): unknown {
    const target = this.#targets.get(alias) ?? this.#anchors.get(name);
    if (target === undefined) throw refusal(`unknown anchor '${name}' referenced`);
    if (target.range[1] > alias.range[0]) throw refusal(`anchor '${name}' value contains itself`);
    this.#targets.set(alias, target);
    this.#aliasDepth++;
    const value = this.value(target, depth);
    this.#aliasDepth--;
    return value;
  }

  #object(pairs: readonly Pair<ParsedNode, ParsedNode | null>[], depth: number): Record<string, unknown> {
    const object: Record<string, unknown> = {};
    const written = new Set<string>();
    for (const { key, value } of pairs) {
      if (isScalar(key) && key.type === 'PLAIN' && key.source === '<<') {
        merge(object, this.value(value, depth + 1));
        continue;
      }
      const name = exactIfLarge(this.value(key, depth + 1)) as string | number | boolean | object | null;
      const line = (): string => `line ${this.#lineOf(key.range[0])}`;
      if (typeof name === 'object') throw refusal(`${line()}: invalid map key: ${JSON.stringify(name)}`);
      if (written.has(String(name)) && this.#aliasDepth === 0) {
        this.duplicates.push(`${line()}: key ${JSON.stringify(String(name))} already set in map`);
      }
      written.add(String(name));
      setOwn(object, String(name), this.value(value, depth + 1));
    }
    return object;
  }
}

/** Applies the merge key `<<`. As in go-yaml, merged keys override earlier keys, and the first map of a list wins. */
function merge(object: Record<string, unknown>, merged: unknown): void {
  for (const map of Array.isArray(merged) ? (merged as unknown[]).reverse() : [merged]) {
    if (typeof map !== 'object' || map === null || Array.isArray(map)) {
      throw refusal('map merge requires map or sequence of maps as the value');
    }
    for (const [key, value] of Object.entries(map)) setOwn(object, key, value);
  }
}

function converted({ errors: [error], contents }: Document.Parsed, lineOf: (offset: number) => number): ParsedYaml {
  if (error !== undefined) {
    const reason = error.message.includes('call stack') ? 'exceeded max depth' : error.message;
    throw refusal(`line ${lineOf(error.pos[0])}: ${reason}`);
  }
  const converter = new Converter(lineOf);
  return { value: converter.value(contents, 0), duplicates: converter.duplicates };
}

/**
 * Tries the faster JSON reader first, because most "YAML" request bodies are in fact JSON.
 * Returns undefined if the text is not JSON, or has duplicate keys, which must be reported with YAML's messages.
 */
function asJson(text: string): ParsedYaml | undefined {
  if (!/^\s*\{/.test(text)) return undefined;
  try {
    const { value, duplicates } = scanJson(text);
    return duplicates.size === 0 ? { value: plain(value), duplicates: [] } : undefined;
  } catch (error) {
    if (error instanceof JsonSyntaxError) return undefined;
    throw error;
  }
}

/** Yields at least one document. `firstLine` is the line number at which the text starts in its file. */
function* documentsOf(source: string, tokensMax: number, firstLine: number): Generator<ParsedYaml, void> {
  const text = withLineFeeds(source);
  const json = asJson(text);
  if (json !== undefined) {
    yield json;
    return;
  }
  if (text.length > fileLengthMax) throw refusal(`document is too long: limit is ${fileLengthMax}`);
  if (hasMoreTokens(text, tokensMax)) throw refusal(`document is too long: limit is ${tokensMax} tokens`);
  const lines = new LineCounter();
  const composer = new Composer({ schema: 'failsafe', resolveKnownTags: false, uniqueKeys: false, strict: false });
  try {
    for (const document of withFirstErrors(composer, tokensOf(text, lines), text.length)) {
      yield converted(document, (offset) => lines.linePos(offset).line + firstLine - 1);
    }
  } catch (error) {
    throw error instanceof RangeError ? refusal('exceeded max depth', error) : error;
  }
}

/** Reads only the first document of a request body. Throws JsonSyntaxError with a `yaml: …` message. */
export function parseYaml(text: string): ParsedYaml {
  const [first] = documentsOf(text, bodyTokensMax, 1);
  return first as ParsedYaml;
}

/** Reads the documents of a file, except for empty ones. Throws like `parseYaml`. */
export const parseYamlDocuments = (text: string, firstLine = 1, tokensMax = Infinity): ParsedYaml[] =>
  [...documentsOf(text, tokensMax, firstLine)].filter(({ value }) => value !== null);

/**
 * Reads a configuration file; null if it is empty.
 * Also refuses content that would be silently ignored: a second document, and duplicate keys.
 */
export function readYamlFile(text: string): unknown {
  const [first, ...others] = parseYamlDocuments(text, 1, bodyTokensMax);
  if (others.length > 0) throw refusal(`the file has ${others.length + 1} documents, and only one is allowed`);
  if (first?.duplicates[0] !== undefined) throw refusal(first.duplicates[0]);
  return first?.value ?? null;
}

/** Matches characters that go-yaml refuses, or reads as line breaks, but that JSON does not escape. */
const unprintable = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g;
/** Matches strings that go-yaml misreads unless quoted: `<<`, `=`, blank text, and text that starts with a tab. */
const misread = /^(<<|=)$|^\n*\t|^[ \t\n]+$/;

const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Double-quotes the strings that the package `yaml` would write in a way that go-yaml reads differently. */
const quotedForGo: ScalarTag = {
  tag: '!go',
  default: true,
  identify: (value) =>
    typeof value === 'string' &&
    (plainScalar(value) !== value || misread.test(value) || value.search(unprintable) >= 0),
  resolve: (text) => text,
  stringify: ({ value }) => JSON.stringify(value).replace(unprintable, escaped),
};

/** Writes YAML that means the same to every reader: it quotes strings such as `no` and `1_000`. */
export const writeYaml = (value: unknown, options: ToStringOptions = {}): string =>
  stringify(value, (_, item) => exactIfLarge(item), {
    compat: 'yaml-1.1',
    customTags: (tags) => [quotedForGo, ...tags],
    aliasDuplicateObjects: false,
    ...options,
  });
