import { compareSemver, parseSemver, type Semver } from '../../meta/semver.ts';
import type { Library } from '../environment.ts';
import { EvaluationError, parses } from '../errors.ts';
import { opaqueType } from '../types.ts';
import { CelOpaque, type CelValue } from '../values.ts';
import { traversal } from './costs.ts';

const semverType = opaqueType('kubernetes.Semver');

class SemverValue extends CelOpaque {
  readonly type = semverType;
  readonly version: Semver;
  constructor(version: Semver) {
    super();
    this.version = version;
  }
  equals(other: CelOpaque): boolean {
    return other instanceof SemverValue && compare(this, other) === 0;
  }
}

const parse = (text: string): SemverValue => {
  const version = parseSemver(text);
  if (typeof version === 'string') throw new EvaluationError(version);
  return new SemverValue(version);
};

export const semverValue = (text: string): CelValue => parse(text);

/** Normalizes `v1.02` to `1.2.0`. */
const normalize = (text: string): string => {
  const parts = text.replace(/^v/, '').split(/\.(.*)/s);
  const [major = '', rest] = parts;
  const [minor, patch] = rest === undefined ? [undefined, undefined] : rest.split(/\.(.*)/s);
  const bare = (part: string): string => part.replace(/^0+(?=\d)/, '');
  const tailMajor = major.replace(/^\d*/, '');
  const tailMinor = minor?.replace(/^\d*/, '') ?? '';
  // missing numbers default to zero, but a prerelease requires all three
  if (patch === undefined && (tailMajor !== '' || tailMinor !== ''))
    throw new EvaluationError('Short version cannot contain PreRelease/Build meta data');
  return [bare(major), bare(minor ?? '0'), bare(patch ?? '0')].join('.');
};

const compare = (a: SemverValue, b: SemverValue): number => compareSemver(a.version, b.version);

const read = (text: CelValue, tolerant: CelValue = false): SemverValue =>
  parse(tolerant === true ? normalize(text as string) : (text as string));

const isValidSemver = (text: CelValue, tolerant?: CelValue): boolean => parses(() => read(text, tolerant));

const valueOf = (value: CelValue): SemverValue => value as SemverValue;
const name = semverType.name;

/** `semver("1.2.3").isGreaterThan(semver("1.2.0"))`. `semver(text, true)` also accepts forms such as `v1.02`. */
export const semver: Library = {
  types: [semverType],
  functions: [
    [`semver(string): ${name}`, read, traversal()],
    [`semver(string, bool): ${name}`, read, traversal()],
    ['isSemver(string): bool', isValidSemver, traversal()],
    ['isSemver(string, bool): bool', isValidSemver, traversal()],
    [`${name}.isGreaterThan(${name}): bool`, (a, b) => compare(valueOf(a), valueOf(b)) > 0],
    [`${name}.isLessThan(${name}): bool`, (a, b) => compare(valueOf(a), valueOf(b)) < 0],
    [`${name}.compareTo(${name}): int`, (a, b) => BigInt(compare(valueOf(a), valueOf(b)))],
    [`${name}.major(): int`, (value) => valueOf(value).version.numbers[0]!],
    [`${name}.minor(): int`, (value) => valueOf(value).version.numbers[1]!],
    [`${name}.patch(): int`, (value) => valueOf(value).version.numbers[2]!],
  ],
};
