import { goDurationMs } from '../../../base/time/go-duration.ts';
import { isObject } from '../../../base/json-object.ts';

/** Thrown for an invalid field of a KubeSchedulerConfiguration. */
export class ConfigurationError extends Error {
  override name = 'ConfigurationError';
}

const kindOf = (value: unknown): string => (value === null ? 'null' : Array.isArray(value) ? 'list' : typeof value);

/** A YAML mapping in a configuration file. Each field can be read once, and `end` throws if any is left unread. */
export class Section {
  readonly path: string;
  readonly #fields: Map<string, unknown>;

  constructor(value: unknown, path: string) {
    if (value !== undefined && !isObject(value)) throw new ConfigurationError(`${path}: must be an object`);
    this.path = path;
    this.#fields = new Map(Object.entries(value ?? {}).filter(([, each]) => each !== null));
  }

  at(name: string): string {
    return this.path === '' ? name : `${this.path}.${name}`;
  }
  fail(name: string, message: string): never {
    throw new ConfigurationError(`${this.at(name)}: ${message}`);
  }

  raw(name: string): unknown {
    const value = this.#fields.get(name);
    this.#fields.delete(name);
    return value;
  }

  #typed<T>(name: string, wanted: string, fallback: T): T {
    const value = this.raw(name);
    if (value === undefined) return fallback;
    if (kindOf(value) !== wanted) this.fail(name, `must be a ${wanted}`);
    return value as T;
  }

  text<T extends string | undefined>(name: string, fallback: T): string | T {
    return this.#typed<string | T>(name, 'string', fallback);
  }
  boolean(name: string, fallback: boolean): boolean {
    return this.#typed(name, 'boolean', fallback);
  }
  /** a whole number from `min` to `max` */
  integer<T extends number | undefined>(name: string, fallback: T, min = 0, max = Infinity): number | T {
    const value = this.#typed<number | T>(name, 'number', fallback);
    if (value === fallback) return value;
    if (!Number.isInteger(value) || Number(value) < min || Number(value) > max)
      this.fail(name, `must be a whole number ${max === Infinity ? `of at least ${min}` : `from ${min} to ${max}`}`);
    return value;
  }
  /** reads a Go duration such as `15s` */
  durationMs(name: string, fallbackMs: number): number {
    const value = this.text(name, undefined);
    if (value === undefined) return fallbackMs;
    return goDurationMs(value) ?? this.fail(name, 'must be a duration such as 15s');
  }
  oneOf<T extends string>(name: string, values: readonly T[], fallback: T): T {
    const value = this.text(name, fallback);
    return values.find((each) => each === value) ?? this.fail(name, `must be ${values.join(' or ')}`);
  }
  section(name: string): Section {
    return new Section(this.raw(name), this.at(name));
  }
  sections(name: string): Section[] {
    return this.#typed<unknown[]>(name, 'list', []).map((value, i) => new Section(value, `${this.at(name)}[${i}]`));
  }
  texts(name: string): string[] {
    const values = this.#typed<unknown[]>(name, 'list', []);
    if (values.some((value) => typeof value !== 'string')) this.fail(name, 'must be a list of strings');
    return values as string[];
  }

  end(): void {
    const [unknown] = this.#fields.keys();
    if (unknown !== undefined) this.fail(unknown, 'unknown or unsupported field');
  }
}
