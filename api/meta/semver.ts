/** Semantic versions, such as `1.37.2-rc.1`. */
export interface Semver {
  /** major, minor, patch */
  readonly numbers: readonly bigint[];
  readonly prerelease: readonly string[];
}

const numberMax = 2n ** 64n - 1n;
const pattern =
  /^(\d+)\.(\d+)\.(\d+)(?:-([0-9A-Za-z-]+(?:\.[0-9A-Za-z-]+)*))?(?:\+[0-9A-Za-z-]+(?:\.[0-9A-Za-z-]+)*)?$/;

const problem = (text: string): string => {
  if (text === '') return 'Version string empty';
  if (text.split('.').length < 3) return 'No Major.Minor.Patch elements found';
  return `Invalid character(s) found in version ${JSON.stringify(text)}`;
};

/** Returns the version, or a message that says what is wrong with it. */
export const parseSemver = (text: string): Semver | string => {
  const found = pattern.exec(text);
  if (found === null) return problem(text);
  const prerelease = found[4]?.split('.') ?? [];
  const numeric = [found[1]!, found[2]!, found[3]!, ...prerelease.filter((part) => /^\d+$/.test(part))];
  const padded = numeric.find((part) => part.length > 1 && part.startsWith('0'));
  if (padded !== undefined) return `version number must not contain leading zeroes ${JSON.stringify(padded)}`;
  const numbers = found.slice(1, 4).map(BigInt);
  return numbers.some((number) => number > numberMax) ? 'value out of range' : { numbers, prerelease };
};

/** Returns undefined for a string that is not a valid version. */
export const semverOf = (text = ''): Semver | undefined => {
  const version = parseSemver(text);
  return typeof version === 'string' ? undefined : version;
};

const compareNumbers = (a: bigint, b: bigint): number => (a < b ? -1 : a > b ? 1 : 0);

const comparePart = (a: string, b: string): number => {
  const left = /^\d+$/.test(a);
  const right = /^\d+$/.test(b);
  if (left && right) return compareNumbers(BigInt(a), BigInt(b));
  if (left !== right) return left ? -1 : 1;
  return a < b ? -1 : a > b ? 1 : 0;
};

/** Negative if `a` is older. A prerelease comes before its release. */
export const compareSemver = (a: Semver, b: Semver): number => {
  for (let index = 0; index < 3; index++) {
    const order = compareNumbers(a.numbers[index]!, b.numbers[index]!);
    if (order !== 0) return order;
  }
  const left = a.prerelease;
  const right = b.prerelease;
  if (left.length === 0 || right.length === 0) return Math.sign(right.length - left.length);
  for (let index = 0; index < Math.min(left.length, right.length); index++) {
    const order = comparePart(left[index]!, right[index]!);
    if (order !== 0) return order;
  }
  return Math.sign(left.length - right.length);
};
