/** Label selectors, as text (`a in (b,c),!d`) and as LabelSelector objects. */
import type { LabelSelector, LabelSelectorRequirement } from '../types/meta-v1.ts';
import { aggregateText, forbidden, invalid, required, type FieldError } from './field-error.ts';
import { isLabelValue, isQualifiedName } from './names.ts';

export type Labels = Readonly<Record<string, string>>;
export type SelectorOperator = '=' | '==' | '!=' | 'in' | 'notin' | 'exists' | '!' | 'gt' | 'lt';

export interface Requirement {
  readonly key: string;
  readonly operator: SelectorOperator;
  readonly values: readonly string[];
}

export interface LabelMatcher {
  matches(labels: Labels | undefined): boolean;
  readonly requirements: readonly Requirement[];
  /** true if the selector matches everything */
  readonly empty: boolean;
  /** the form for `kubectl get -l`, for example `app=a,tier in (x,y)` */
  toString(): string;
}

/** The selector is invalid. The message matches Kubernetes' BadRequest. */
export class SelectorError extends Error {
  override name = 'SelectorError';
}

const has = (labels: Labels | undefined, key: string): boolean => labels !== undefined && Object.hasOwn(labels, key);

const int64 = (text: string | undefined): bigint | undefined =>
  text !== undefined && /^[+-]?[0-9]{1,19}$/.test(text) ? BigInt(text.replace('+', '')) : undefined;

function matchesOne(r: Requirement, labels: Labels | undefined): boolean {
  const present = has(labels, r.key);
  const value = present ? (labels as Labels)[r.key] : undefined;
  switch (r.operator) {
    case 'exists':
      return present;
    case '!':
      return !present;
    case '!=':
    case 'notin':
      return !present || !r.values.includes(value as string);
    case 'gt':
    case 'lt': {
      const left = int64(value);
      const right = int64(r.values[0]);
      if (left === undefined || right === undefined) return false;
      return r.operator === 'gt' ? left > right : left < right;
    }
    default:
      return present && r.values.includes(value as string);
  }
}

const joiners: Record<SelectorOperator, [string, string]> = {
  '=': ['=', ''],
  '==': ['==', ''],
  '!=': ['!=', ''],
  gt: ['>', ''],
  lt: ['<', ''],
  in: [' in (', ')'],
  notin: [' notin (', ')'],
  exists: ['', ''],
  '!': ['', ''],
};

function requirementText(r: Requirement): string {
  const [before, after] = joiners[r.operator];
  return `${r.operator === '!' ? '!' : ''}${r.key}${before}${[...r.values].sort().join(',')}${after}`;
}

/** Creates a matcher that checks all requirements. It sorts them by key. */
export function matcherOf(requirements: readonly Requirement[]): LabelMatcher {
  const sorted = [...requirements].sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0));
  return {
    matches: (labels) => sorted.every((r) => matchesOne(r, labels)),
    requirements: sorted,
    empty: sorted.length === 0,
    toString: () => sorted.map(requirementText).join(','),
  };
}

export const everything: LabelMatcher = matcherOf([]);
/** Matches no object, as a missing LabelSelector does. */
export const nothing: LabelMatcher = { matches: () => false, requirements: [], empty: false, toString: () => '' };

/** Adds requirements to a selector. */
export const narrowed = (selector: LabelMatcher, more: readonly Requirement[]): LabelMatcher =>
  more.length === 0 || selector === nothing ? selector : matcherOf([...selector.requirements, ...more]);

/** Creates a matcher that requires every label of the set, with the same value. */
export const matcherOfSet = (set: Labels): LabelMatcher =>
  matcherOf(Object.keys(set).map((key) => ({ key, operator: '=', values: [set[key] as string] })));

type Token = 'end' | 'word' | 'error' | ')' | ',' | '!' | '==' | '=' | '>' | 'in' | '<' | '!=' | 'notin' | '(';
interface Scanned {
  token: Token;
  text: string;
}

/** Matches white space, an operator or a word. It tries `==` and `!=` first, and reads `=!` as two operators. */
const pattern = /[ \t\r\n]+|(==|!=|[=!(),<>])|([^ \t\r\n=!(),<>]+)/gy;

function scan(selector: string): Scanned[] {
  const tokens: Scanned[] = [];
  pattern.lastIndex = 0;
  for (const match of selector.matchAll(pattern)) {
    if (match[1] !== undefined) tokens.push({ token: match[1] as Token, text: match[1] });
    const word = match[2];
    if (word !== undefined) tokens.push({ token: word === 'in' || word === 'notin' ? word : 'word', text: word });
  }
  tokens.push({ token: 'end', text: '' });
  return tokens;
}

const binaryOperators = 'in, notin, =, ==, !=, gt, lt';
const operators: Partial<Record<Token, SelectorOperator>> = {
  in: 'in',
  notin: 'notin',
  '=': '=',
  '==': '==',
  '!=': '!=',
  '>': 'gt',
  '<': 'lt',
};

class Parser {
  readonly #tokens: Scanned[];
  #position = 0;
  constructor(selector: string) {
    this.#tokens = scan(selector);
  }

  /** Returns the next token. `in` and `notin` are plain words where a key or value is expected. */
  #peek(): Scanned {
    const at = this.#tokens[this.#position] as Scanned;
    return at.token === 'in' || at.token === 'notin' ? { token: 'word', text: at.text } : at;
  }
  #next(): Scanned {
    const at = this.#peek();
    if (this.#position < this.#tokens.length - 1) this.#position++;
    return at;
  }

  parse(): Requirement[] {
    const requirements: Requirement[] = [];
    for (;;) {
      const { token, text } = this.#peek();
      if (token === 'end') return requirements;
      if (token !== 'word' && token !== '!') {
        throw new SelectorError(`found '${text}', expected: !, identifier, or 'end of string'`);
      }
      requirements.push(this.#requirement());
      const after = this.#next();
      if (after.token === 'end') return requirements;
      if (after.token !== ',') throw new SelectorError(`found '${after.text}', expected: ',' or 'end of string'`);
      const following = this.#peek();
      if (following.token !== 'word' && following.token !== '!') {
        throw new SelectorError(`found '${following.text}', expected: identifier after ','`);
      }
    }
  }

  #requirement(): Requirement {
    const fail = (why: string): SelectorError => new SelectorError(`unable to parse requirement: ${why}`);
    const negated = this.#peek().token === '!';
    if (negated) this.#next();
    const { token, text: key } = this.#next();
    if (token !== 'word') throw fail(`found '${key}', expected: identifier`);
    const keyErrors = isQualifiedName(key);
    if (keyErrors.length > 0) throw fail(aggregateText([invalid('<nil>', key, keyErrors.join('; '))]));
    const after = this.#peek().token;
    if (negated) return { key, operator: '!', values: [] };
    if (after === 'end' || after === ',') return { key, operator: 'exists', values: [] };
    const raw = this.#tokens[this.#position] as Scanned;
    const operator = operators[raw.token];
    if (operator === undefined) throw fail(`found '${raw.text}', expected: ${binaryOperators}`);
    this.#next();
    const values = operator === 'in' || operator === 'notin' ? this.#values(fail) : [this.#exactValue(fail)];
    const errors = valueErrors(key, operator, values);
    if (errors.length > 0) throw fail(aggregateText(errors));
    return { key, operator, values };
  }

  #exactValue(fail: (why: string) => SelectorError): string {
    const at = this.#peek();
    if (at.token === 'end' || at.token === ',') return '';
    if (at.token !== 'word') throw fail(`found '${at.text}', expected: identifier`);
    return this.#next().text;
  }

  /** Parses `(a,b)`. Empty items are empty values. */
  #values(fail: (why: string) => SelectorError): string[] {
    const open = this.#next();
    if (open.token !== '(') throw fail(`found '${open.text}' expected: '('`);
    const values = new Set<string>();
    const first = this.#peek();
    if (first.token !== 'word' && first.token !== ',' && first.token !== ')') {
      throw fail(`found '${first.text}', expected: ',', ')' or identifier`);
    }
    let wantsValue = true;
    for (;;) {
      const at = this.#next();
      if (at.token === 'word' && wantsValue) {
        values.add(at.text);
        wantsValue = false;
      } else if (at.token === ',' || at.token === ')') {
        if (wantsValue) values.add('');
        wantsValue = true;
        if (at.token === ')') return [...values].sort();
      } else if (wantsValue) {
        throw fail(`found '${at.text}', expected: ',', or identifier`);
      } else {
        throw fail(`found '${at.text}', expected: ',' or ')'`);
      }
    }
  }
}

function valueErrors(key: string, operator: SelectorOperator, values: readonly string[]): FieldError[] {
  const errors: FieldError[] = [];
  if (operator === 'gt' || operator === 'lt') {
    for (const [i, value] of values.entries()) {
      if (int64(value) === undefined) {
        errors.push(invalid(`values[${i}]`, value, "for 'Gt', 'Lt' operators, the value must be an integer"));
      }
    }
  }
  for (const [i, value] of values.entries()) {
    const messages = isLabelValue(value);
    if (messages.length > 0) errors.push(invalid(`values[${i}][${key}]`, value, messages.join('; ')));
  }
  return errors;
}

/** Parses `labelSelector=`. Throws SelectorError with Kubernetes' message. */
export const parseLabelSelector = (selector: string): LabelMatcher => matcherOf(new Parser(selector).parse());

const objectOperators: Record<string, SelectorOperator> = {
  In: 'in',
  NotIn: 'notin',
  Exists: 'exists',
  DoesNotExist: '!',
};

/**
 * Converts a LabelSelector. Undefined matches nothing, `{}` everything. Throws SelectorError for an unknown operator.
 */
export function matcherOfSelector(selector: LabelSelector | null | undefined): LabelMatcher {
  if (!selector) return nothing;
  const set = selector.matchLabels ?? {};
  const requirements: Requirement[] = Object.keys(set).map((key) => ({
    key,
    operator: '=',
    values: [set[key] as string],
  }));
  for (const { key, operator, values } of selector.matchExpressions ?? []) {
    if (!Object.hasOwn(objectOperators, operator)) {
      throw new SelectorError(`"${operator}" is not a valid label selector operator`);
    }
    requirements.push({ key, operator: objectOperators[operator] as SelectorOperator, values: values ?? [] });
  }
  return matcherOf(requirements);
}

export function validateLabels(labels: Labels | undefined, path: string): FieldError[] {
  const errors: FieldError[] = [];
  for (const key of Object.keys(labels ?? {})) {
    for (const message of isQualifiedName(key)) errors.push(invalid(path, key, message));
    const value = (labels as Labels)[key] as string;
    for (const message of isLabelValue(value)) errors.push(invalid(path, value, message));
  }
  return errors;
}

/** Checks that the operators In and NotIn have values, and that Exists and DoesNotExist have none. */
export function validateValueCount({ operator, values }: LabelSelectorRequirement, at: string): FieldError[] {
  if ((operator === 'In' || operator === 'NotIn') && !values?.length) {
    return [required(`${at}.values`, "must be specified when `operator` is 'In' or 'NotIn'")];
  }
  if ((operator === 'Exists' || operator === 'DoesNotExist') && values?.length) {
    return [forbidden(`${at}.values`, "may not be specified when `operator` is 'Exists' or 'DoesNotExist'")];
  }
  return [];
}

/** With `anyOperator`, unknown operators are accepted. */
export function validateLabelRequirement(
  requirement: LabelSelectorRequirement,
  at: string,
  anyOperator = false,
): FieldError[] {
  const errors = validateValueCount(requirement, at);
  const values = requirement.values ?? [];
  if (!anyOperator && !Object.hasOwn(objectOperators, requirement.operator)) {
    errors.push(invalid(`${at}.operator`, requirement.operator, 'not a valid selector operator'));
  }
  for (const message of isQualifiedName(requirement.key)) errors.push(invalid(`${at}.key`, requirement.key, message));
  for (const [j, value] of values.entries()) {
    for (const message of isLabelValue(value)) errors.push(invalid(`${at}.values[${j}]`, value, message));
  }
  return errors;
}

export function validateLabelSelector(selector: LabelSelector | null | undefined, path: string): FieldError[] {
  if (!selector) return [];
  return [
    ...validateLabels(selector.matchLabels, `${path}.matchLabels`),
    ...(selector.matchExpressions ?? []).flatMap((requirement, i) =>
      validateLabelRequirement(requirement, `${path}.matchExpressions[${i}]`),
    ),
  ];
}
