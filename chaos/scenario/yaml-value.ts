import { Composer, LineCounter, Parser, isAlias, isMap, isScalar, isSeq, type Document, type Node } from 'yaml';
import { didYouMean } from '../../base/text/suggest.ts';
import { withFirstErrors } from '../../base/text/yaml-errors.ts';
import { UserError } from '../../base/user-error.ts';

interface Source {
  readonly file: string;
  readonly lines: LineCounter;
  readonly document: Document.Parsed;
}

const itemsMax = 1000;
const problemCharactersMax = 1000;

const isEmpty = (node: unknown): boolean =>
  node === null || (isScalar(node) && node.type === 'PLAIN' && /^(|~|null)$/.test(String(node.value)));

/**
 * A value in a YAML file. Its errors include the file and line. All scalars are read as strings, so `007` and `"007"`
 * are the same.
 */
export class YamlValue {
  readonly #source: Source;
  readonly #node: unknown;
  readonly #offset: number;
  /** the value's name in error messages, usually its key */
  readonly #name: string;

  private constructor(source: Source, node: unknown, name: string, offset = (node as Node | null)?.range?.[0] ?? 0) {
    this.#source = source;
    this.#node = isAlias(node) ? node.resolve(source.document) : node;
    this.#offset = offset;
    this.#name = name;
    if (this.#node === undefined)
      this.refuse('names an anchor that does not exist; put a string that begins with * in quotes');
  }

  /** Returns the file's only document. `name` describes it in errors. */
  static parse(text: string, file: string, name: string): YamlValue {
    const lines = new LineCounter();
    const composer = new Composer({ schema: 'failsafe', uniqueKeys: false });
    const refuse = (offset: number, problem: string): UserError =>
      new UserError(`${file}:${Math.max(1, lines.linePos(offset).line)}: ${problem.slice(0, problemCharactersMax)}`, 2);
    const hidden = text.split('\n').findIndex((line) => /^[ -]*(\w+:)?\u00a0/.test(line));
    if (hidden >= 0)
      throw new UserError(`${file}:${hidden + 1}: this line has a no-break space; type an ordinary one`, 2);
    let found: Document.Parsed | undefined;
    for (const document of withFirstErrors(composer, new Parser(lines.addNewLine).parse(text), text.length)) {
      const [error] = document.errors;
      if (error) throw refuse(error.pos[0], error.message.includes('call stack') ? 'nested too deeply' : error.message);
      if (isEmpty(document.contents)) continue;
      if (found) throw refuse(document.range[0], 'the file has several documents, and only one is allowed');
      found = document;
    }
    if (found === undefined) throw refuse(0, 'the file is empty');
    return new YamlValue({ file, lines, document: found }, found.contents, name);
  }

  /** `file:line` */
  get place(): string {
    return `${this.#source.file}:${this.#source.lines.linePos(this.#offset).line}`;
  }

  get isMap(): boolean {
    return isMap(this.#node);
  }

  /** Throws a UserError that names file, line and key, followed by `problem`, such as "must be a list". */
  refuse(problem: string): never {
    throw new UserError(`${this.place}: ${this.#name} ${problem}`.slice(0, problemCharactersMax), 2);
  }

  /** Returns the text untrimmed. It may be empty. */
  rawText(): string {
    if (!isScalar(this.#node)) return this.refuse('must be a single value, not a list or a map');
    return String(this.#node.value);
  }

  text(): string {
    return this.rawText().trim() || this.refuse('is empty');
  }

  /** Matches the value against `known` case-insensitively, and returns the spelling from `known`. */
  oneOf<T extends string>(known: readonly T[]): T {
    const text = this.text();
    const word = known.find((each) => each.toLowerCase() === text.toLowerCase());
    return word ?? this.refuse(`"${text}" is unknown${didYouMean(text, known)}. Choose one of ${known.join(', ')}`);
  }

  wholeNumber(min: number, max: number): number {
    const number = /^\d+$/.test(this.text()) ? Number(this.text()) : NaN;
    if (number >= min && number <= max) return number;
    return this.refuse(`must be a whole number from ${min} to ${max}, not "${this.text()}"`);
  }

  /** `itemName` describes each item in errors. */
  list(itemName: string): YamlValue[] {
    if (!isSeq(this.#node)) return this.refuse('must be a list: begin each item with "- "');
    if (this.#node.items.length > itemsMax) this.refuse(`has more than ${itemsMax} items`);
    return this.#node.items.map((item) => new YamlValue(this.#source, item, itemName));
  }

  /** Returns the keys and values of a map. */
  pairs(): [key: YamlValue, value: YamlValue | undefined][] {
    if (!isMap(this.#node)) return this.refuse('must consist of keys with values, as in "key: value"');
    return this.#node.items.slice(0, itemsMax).map((pair) => {
      const key = new YamlValue(this.#source, pair.key, 'the key');
      return [key, isEmpty(pair.value) ? undefined : new YamlValue(this.#source, pair.value, key.text(), key.#offset)];
    });
  }

  /**
   * Returns the values of a map by their keys, which are case-insensitive.
   * Refuses unknown keys, repeated keys, and keys without a value.
   */
  fields<K extends string>(known: readonly K[]): Partial<Record<K, YamlValue>> {
    const fields: Partial<Record<K, YamlValue>> = {};
    for (const [key, value] of this.pairs()) {
      const name = key.oneOf(known);
      if (name in fields) key.refuse(`"${name}" appears twice`);
      fields[name] = value ?? key.refuse(`"${name}" has no value`);
    }
    return fields;
  }
}
