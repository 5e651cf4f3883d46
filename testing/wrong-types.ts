/** Tests the rule for JSON from other programs: a value of the wrong type fails the call, and null counts as absent. */
import { isDeepStrictEqual } from 'node:util';
import { isObject } from '../base/json-object.ts';
import { messageOf } from '../base/message-of.ts';
import { seededRandom } from '../base/random.ts';

type Path = readonly (string | number)[];

export interface WrongTypeOptions {
  /** the names of fields that are maps. As in Go, a null in a map or list is an empty value, not an absent one */
  readonly maps?: readonly string[];
  /** the names of fields that may be a string or a number */
  readonly quantities?: readonly string[];
  readonly seed?: number;
}

const samples: Readonly<Record<string, readonly unknown[]>> = {
  string: ['', 'false', '7'],
  number: [0, 1, -7],
  boolean: [true, false],
  list: [[], ['a'], [{}]],
  map: [{}, { a: 'b' }, { length: 1 }],
};

const typeOf = (value: unknown): string => (Array.isArray(value) ? 'list' : isObject(value) ? 'map' : typeof value);

function* placesIn(value: unknown, path: Path = []): Generator<[Path, unknown]> {
  yield [path, value];
  const entries = Array.isArray(value) ? value.entries() : Object.entries(isObject(value) ? value : {});
  for (const [step, each] of entries) yield* placesIn(each, [...path, step]);
}

/** Returns a copy with `other` at `path`; undefined removes the field. */
function replaced(value: unknown, [step, ...rest]: Path, other: unknown): unknown {
  if (step === undefined) return other;
  if (Array.isArray(value)) return value.with(Number(step), replaced(value[Number(step)], rest, other));
  const { [step]: field, ...others } = value as Record<string, unknown>;
  const changed = replaced(field, rest, other);
  return changed === undefined ? others : { ...others, [step]: changed };
}

/**
 * Replaces each field of a valid answer with null and with a value of each other type, and returns the violations of
 * the rule. `valid` must have only fields that the code reads. `use` must throw if the call counts as failed. A
 * message such as "x is not a function" is a violation, because the code used the value unchecked.
 */
export async function wrongTypeFaults(
  valid: unknown,
  use: (answer: unknown) => unknown,
  { maps = [], quantities = [], seed = Number(process.env['KUORUM_SEED'] ?? 1) }: WrongTypeOptions = {},
): Promise<string[]> {
  const random = seededRandom(seed);
  const faults: string[] = [];
  const attempt = async (path: Path, other: unknown): Promise<{ result: unknown } | undefined> => {
    try {
      return { result: await use(replaced(valid, path, other)) };
    } catch (error) {
      const isUnchecked = /Cannot (read|destructure)|is not (a function|iterable)|must be of type/.test(
        messageOf(error),
      );
      if (isUnchecked) faults.push(`${path.join('.')} = ${JSON.stringify(other)}: ${messageOf(error)}`);
      return undefined;
    }
  };
  await use(valid);
  for (const [path, value] of placesIn(valid)) {
    const name = path.at(-1);
    const withNull = await attempt(path, null);
    const isField = typeof name === 'string' && !maps.includes(String(path.at(-2)));
    if (isField && !isDeepStrictEqual(withNull, await attempt(path, undefined))) {
      faults.push(`${path.join('.')} = null: differs from an absent field`);
    }
    const allowed = quantities.includes(String(name)) ? ['string', 'number'] : [typeOf(value)];
    for (const [type, values] of Object.entries(samples)) {
      if (allowed.includes(type)) continue;
      const other = values[random.below(values.length)];
      if (await attempt(path, other)) faults.push(`${path.join('.')} = ${JSON.stringify(other)}: accepted`);
    }
  }
  return faults;
}
