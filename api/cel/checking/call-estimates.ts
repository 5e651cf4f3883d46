/**
 * Estimates the cost and the result size of a call from the sizes of its arguments.
 * The numbers are Kubernetes' and cel-go's: they determine which validation rules a CRD may have.
 */
import { listCost, regexFactor, structCost, traversalFactor } from '../libraries/costs.ts';
import type { Expr } from '../syntax/ast.ts';
import type { Overload } from '../environment.ts';
import { uint64Limit, exactly, nothing, one, productOf, scaled, sumOf, type Range } from '../range.ts';
import type { CelType } from '../types.ts';

export interface Operand {
  readonly expr: Expr;
  readonly type: CelType;
  readonly size: Range;
  /** the size of the elements, if the operand is a list */
  readonly elementSize: Range;
}

export interface CallSite {
  readonly overload: Overload;
  readonly target: Operand | undefined;
  readonly args: readonly Operand[];
}

/** `cost` excludes evaluating the arguments. `size` is the result's size, if the argument sizes determine it. */
export interface CallEstimate {
  readonly cost: Range;
  readonly size?: Range;
}

type Estimator = (site: CallSite) => CallEstimate | undefined;

/** the pattern length that estimates assume for every named format */
const formatPatternMax = 128;
const formatSizeMax = 64;

const isText = ({ kind }: CelType): boolean => kind === 'string' || kind === 'bytes';

const literalInt = ({ expr }: Operand): number | undefined =>
  expr.kind === 'literal' && typeof expr.value === 'bigint' ? Math.max(Number(expr.value), 0) : undefined;

/** Estimates a function that reads its whole first argument `times` times. */
const readsArgument =
  (times = 1): Estimator =>
  ({ args: [first] }) =>
    first && { cost: scaled(first.size, times * traversalFactor) };

/** Estimates a string method whose result is no longer than its target. */
const transformsTarget: Estimator = ({ target }) =>
  target && { cost: scaled(target.size, traversalFactor), size: target.size };

const transformsArgument: Estimator = ({ args: [first] }) =>
  first && { cost: scaled(first.size, traversalFactor), size: first.size };

/** Estimates a list method that compares each element. The length of string elements adds to the cost. */
const comparesElements: Estimator = ({ overload, target }) => {
  if (target === undefined) return undefined;
  const [element] = target.type.parameters;
  if (element !== undefined) {
    const each = isText(element) ? sumOf(one, scaled(target.elementSize, traversalFactor)) : one;
    return { cost: productOf(target.size, each) };
  }
  return { cost: overload.name === 'includes' ? target.size : scaled(target.size, traversalFactor) };
};

const selector: Estimator = ({ args: [first] }) => {
  if (first === undefined) return undefined;
  const requirements = scaled(scaled(first.size, 0.5), listCost + structCost);
  return { cost: sumOf(exactly(listCost), scaled(first.size, traversalFactor), requirements) };
};

/** Estimates the result size of `replace`, from the fewest and the most possible occurrences of `old`. */
const replacedSize = (text: Range, old: Range, by: Range): Range => {
  const bound = (length: number, oldLength: number, keepsLength: boolean): readonly [count: number, left: number] => {
    if (oldLength === 0) return [Math.min(length + 1, uint64Limit), length];
    return keepsLength ? [0, length] : [Math.ceil(length / oldLength), 0];
  };
  const [most, leftMost] = bound(text.max, old.min, by.max <= old.min);
  const [least, leftLeast] = bound(text.min, old.max, old.max <= by.min);
  return sumOf(productOf({ min: least, max: most }, by), { min: leftLeast, max: leftMost });
};

const replace: Estimator = ({ target, args: [old, by] }) =>
  target &&
  old &&
  by && { cost: scaled(target.size, 2 * traversalFactor), size: replacedSize(target.size, old.size, by.size) };

const split: Estimator = ({ target, args: [, limit] }) => {
  if (target === undefined) return undefined;
  const max = (limit && literalInt(limit)) ?? target.size.max;
  return { cost: scaled(target.size, 2 * traversalFactor), size: { min: 0, max } };
};

const join: Estimator = ({ target, args: [separator] }) => {
  if (target === undefined) return undefined;
  const { size } = target;
  const separators = { min: Math.max(size.min - 1, 0), max: Math.max(size.max - 1, 0) };
  const texts = productOf(size, target.elementSize);
  const all = separator === undefined ? texts : sumOf(texts, productOf(separator.size, separators));
  return { cost: scaled(all, traversalFactor), size: all };
};

/** The cost of a regex match, assuming one state per four pattern characters. Even an empty text has a cost. */
const patternCost = (text: Operand, pattern: Operand): Range =>
  productOf(scaled(sumOf(text.size, one), traversalFactor), scaled(pattern.size, regexFactor));

const find: Estimator = ({ target, args: [pattern] }) =>
  target && pattern && { cost: patternCost(target, pattern), size: { min: 0, max: target.size.max } };

const matches: Estimator = ({ target, args }) => {
  const [text, pattern] = target === undefined ? args : [target, ...args];
  return text && pattern && { cost: patternCost(text, pattern) };
};

/** The size of an IP address in bytes. */
const address: Range = { min: 4, max: 16 };
const containsAddress =
  (masks: boolean): Estimator =>
  ({ overload, args: [other] }) => {
    const compares = scaled(sumOf(address, address), traversalFactor);
    const masking = masks ? sumOf(scaled(address, traversalFactor), one) : nothing;
    const reading = overload.args[1]!.kind === 'string' ? scaled(other!.size, traversalFactor) : nothing;
    return { cost: sumOf(compares, masking, reading) };
  };

/** Estimates a call that creates a list, at a cost of `factor` per element. */
const makesList = (factor: number, size: Range): CallEstimate => ({
  cost: sumOf(scaled(size, factor), exactly(1 + listCost)),
  size,
});

/** Estimates a call that compares each element of a list with every other. */
const comparesAll = (list: Operand, element: CelType | undefined): CallEstimate =>
  makesList(element !== undefined && isText(element) ? 2 + traversalFactor : 2, productOf(list.size, list.size));

/** If `start` is after `end`, cel-go's unsigned subtraction wraps around, so the size counts as unbounded. */
const slice: Estimator = ({ target, args: [start, end] }) => {
  const size = (literalInt(end!) ?? target!.size.max) - (literalInt(start!) ?? 0);
  return makesList(1, exactly(size < 0 ? uint64Limit : size));
};

const setProduct =
  (times: number): Estimator =>
  ({ args: [a, b] }) => ({ cost: sumOf(scaled(productOf(a!.size, b!.size), times), one) });

const equality: Estimator = ({ overload, args: [a, b] }) => {
  if (overload.name === '_==_' && a!.type.kind === 'opaque' && a!.type.equals(b!.type)) {
    const known = opaqueEquality[a!.type.name];
    if (known !== undefined) return known(b!);
  }
  return comparison(a!, b!);
};

/** Estimates a comparison, which stops at the end of the shorter operand. */
const comparison = (a: Operand, b: Operand): CallEstimate => {
  const max = Math.min(a.size.max, b.size.max);
  return { cost: scaled({ min: max > 0 ? 1 : 0, max }, traversalFactor) };
};

const constantCost = (): CallEstimate => ({ cost: one });
const opaqueEquality: Readonly<Record<string, (other: Operand) => CallEstimate>> = {
  'net.IP': constantCost,
  'net.CIDR': constantCost,
  'kubernetes.Quantity': constantCost,
  'kubernetes.Semver': constantCost,
  'kubernetes.authorization.Authorizer': constantCost,
  'kubernetes.authorization.PathCheck': constantCost,
  'kubernetes.authorization.GroupCheck': constantCost,
  'kubernetes.authorization.ResourceCheck': constantCost,
  'kubernetes.authorization.Decision': constantCost,
  'kubernetes.NamedFormat': () => ({ cost: scaled({ min: 1, max: formatSizeMax }, traversalFactor) }),
  'kubernetes.URL': ({ size }) => ({
    cost: scaled({ min: 1, max: size.max === uint64Limit ? 1 : size.max }, traversalFactor),
  }),
};

const ordering: Estimator = ({ overload, args: [a, b] }) =>
  overload.args.every(isText) ? comparison(a!, b!) : undefined;

const sum: Estimator = ({ overload, args: [a, b] }) => {
  const [type] = overload.args;
  const size = sumOf(a!.size, b!.size);
  if (type!.kind === 'list') return { cost: one, size };
  return isText(type!) ? { cost: scaled(size, traversalFactor), size } : undefined;
};

/** Estimates a conversion between strings and bytes. A character has up to four bytes. */
const toBytes: Estimator = ({ overload, args: [text] }) =>
  overload.args[0]!.kind === 'string'
    ? { cost: scaled(text!.size, traversalFactor), size: { min: text!.size.min, max: text!.size.max * 4 } }
    : undefined;
const toText: Estimator = ({ overload, args: [bytes] }) =>
  overload.args[0]!.kind === 'bytes'
    ? {
        cost: scaled(bytes!.size, traversalFactor),
        size: { min: Math.floor(bytes!.size.min / 4), max: bytes!.size.max },
      }
    : undefined;

/** Escaping can double the size. For an unbounded string, cel-go's estimate overflows to zero, and we do the same. */
const quote: Estimator = ({ args: [text] }) => {
  const { min, max } = text!.size;
  return {
    cost: scaled(text!.size, traversalFactor),
    size: { min: min + 2, max: max === uint64Limit ? 0 : max * 2 + 2 },
  };
};

const names = (estimator: Estimator, ...functions: readonly string[]): Record<string, Estimator> =>
  Object.fromEntries(functions.map((name) => [name, estimator]));

const estimators: Readonly<Record<string, Estimator>> = {
  check: () => ({ cost: exactly(350_000) }),
  ...names(selector, 'fieldSelector', 'labelSelector'),
  ...names(comparesElements, 'isSorted', 'sum', 'max', 'min', 'indexOf', 'lastIndexOf', 'includes'),
  ...names(transformsArgument, 'url', 'jsonpatch.escapeKey'),
  ...names(transformsTarget, 'lowerAscii', 'upperAscii', 'substring', 'trim'),
  replace,
  split,
  join,
  ...names(find, 'find', 'findAll'),
  ...names(readsArgument(), 'cidr', 'isIP', 'isCIDR', 'ip', 'quantity', 'isQuantity', 'semver', 'isSemver'),
  'ip.isCanonical': readsArgument(2),
  containsIP: containsAddress(false),
  containsCIDR: containsAddress(true),
  validate: ({ args: [text] }) => ({
    cost: scaled(scaled(text!.size, traversalFactor), formatPatternMax * regexFactor),
  }),
  ...names(setProduct(1), 'sets.contains', 'sets.intersects'),
  'sets.equivalent': setProduct(2),
  slice,
  'lists.range': ({ args: [end] }) => makesList(1, exactly(literalInt(end!) ?? uint64Limit)),
  reverse: ({ target }) => makesList(1, target!.size),
  flatten: ({ target, args: [depth] }) =>
    makesList(depth === undefined ? 1 : (literalInt(depth) ?? uint64Limit), target!.size),
  distinct: ({ target }) => comparesAll(target!, undefined),
  sort: ({ target, overload }) => comparesAll(target!, overload.args[0]!.parameters[0]),
  '@sortByAssociatedKeys': ({ args: [keys], overload }) => comparesAll(keys!, overload.args[1]!.parameters[0]),
  format: ({ target }) => target && { cost: scaled(target.size, traversalFactor) },
  bytes: toBytes,
  string: toText,
  'strings.quote': quote,
  ...names(readsArgument(), 'startsWith', 'endsWith'),
  contains: ({ target, args: [part] }) =>
    target && { cost: productOf(scaled(target.size, traversalFactor), scaled(part!.size, traversalFactor)) },
  matches,
  '@in': ({ overload, args: [, list] }) => (overload.args[1]!.kind === 'list' ? { cost: list!.size } : undefined),
  '_+_': sum,
  ...names(equality, '_==_', '_!=_'),
  ...names(ordering, '_<_', '_<=_', '_>_', '_>=_'),
};

/** Estimates a call. Functions without an estimator cost one unit. */
export const estimateCall = (site: CallSite): CallEstimate =>
  (Object.hasOwn(estimators, site.overload.name) ? estimators[site.overload.name]!(site) : undefined) ?? { cost: one };
