/**
 * Decides if a type matches another one, and finds the values of type parameters.
 *
 *     list(A) ← list(int)        A = int
 *     map(A, B) ← map(string, dyn), then A ← int    no match, because A is already bound to string
 */
import { CelType, dynType, isDyn, isDynOrError, paramType } from '../types.ts';

/** The types found so far for type parameters, by name. */
export interface Bindings {
  get(name: string): CelType | undefined;
  set(name: string, type: CelType): void;
  /** counts a visit to one part of a type; throws RangeError if the expression has needed too many */
  readonly visit: () => void;
}

/** Each `.map(a, {a: a})` doubles a type, so a short expression could exhaust the memory without these limits. */
const typeSizeMax = 1000;
const visitsMax = 3_000_000;

export const newBindings = (): Bindings => {
  let visits = 0;
  const visit = (): void => {
    if (++visits > visitsMax) throw new RangeError('too many types');
  };
  return Object.assign(new Map<string, CelType>(), { visit });
};

const nullable: ReadonlySet<string> = new Set(['opaque', 'struct', 'duration', 'timestamp']);

/** True if `a` equals `b` or is less specific. */
const isEqualOrLessSpecific = (a: CelType, b: CelType): boolean => {
  if (isDyn(a) || a.kind === 'param') return true;
  if (isDyn(b) || b.kind === 'param' || a.kind !== b.kind) return false;
  if (a.kind === 'type') return true;
  if (a.name !== b.name || a.parameters.length !== b.parameters.length) return false;
  return a.parameters.every((parameter, index) => isEqualOrLessSpecific(parameter, b.parameters[index]!));
};

export const mostGeneral = (a: CelType, b: CelType): CelType => (isEqualOrLessSpecific(a, b) ? a : b);

/** True if binding the parameter to the type creates no cycle. */
const occursNotIn = (bindings: Bindings, param: CelType, within: CelType): boolean => {
  bindings.visit();
  if (param.equals(within)) return false;
  if (within.kind === 'param') {
    const bound = bindings.get(within.name);
    return bound === undefined || occursNotIn(bindings, param, bound);
  }
  return within.parameters.every((inner) => occursNotIn(bindings, param, inner));
};

const bind = (bindings: Bindings, type: CelType, param: CelType): { valid: boolean; bound: boolean } => {
  if (type.equals(param)) return { valid: true, bound: true };
  const current = bindings.get(param.name);
  if (current !== undefined) {
    if (type.equals(current)) return { valid: true, bound: true };
    if (!assign(bindings, type, current)) return { valid: false, bound: true };
    const general = mostGeneral(type, current);
    if (occursNotIn(bindings, param, general)) bindings.set(param.name, general);
    return { valid: true, bound: true };
  }
  if (!occursNotIn(bindings, param, type)) return { valid: false, bound: false };
  bindings.set(param.name, type);
  return { valid: true, bound: false };
};

const assign = (bindings: Bindings, a: CelType, b: CelType): boolean => {
  bindings.visit();
  if (b.kind === 'param') {
    const { valid, bound } = bind(bindings, a, b);
    if (valid) return true;
    if (bound) return false;
  }
  if (a.kind === 'param') return bind(bindings, b, a).valid;
  if (isDynOrError(a) || isDynOrError(b)) return true;
  if (a.kind === 'null') return b.kind === 'null' || nullable.has(b.kind);
  if (b.kind === 'null') return nullable.has(a.kind);
  if (a.kind !== b.kind) return false;
  if (a.kind === 'type') return true;
  if (a.name !== b.name || a.parameters.length !== b.parameters.length) return false;
  return a.parameters.every((parameter, index) => assign(bindings, parameter, b.parameters[index]!));
};

/** Extends `bindings` so that each `from[i]` matches `to[i]`. If that fails, changes nothing and returns false. */
export const unify = (bindings: Bindings, from: readonly CelType[], to: readonly CelType[]): boolean => {
  const added = new Map<string, CelType>();
  const trial: Bindings = {
    get: (name) => added.get(name) ?? bindings.get(name),
    set: (name, type) => added.set(name, type),
    visit: bindings.visit,
  };
  if (from.length !== to.length || !from.every((type, index) => assign(trial, type, to[index]!))) return false;
  for (const [name, type] of added) bindings.set(name, type);
  return true;
};

/** Replaces type parameters by their bindings. With `freeIsDyn`, unbound ones become `dyn`. */
export const substitute = (bindings: Bindings, type: CelType, freeIsDyn: boolean): CelType => {
  bindings.visit();
  if (type.kind === 'param') {
    const bound = bindings.get(type.name);
    if (bound !== undefined) return substitute(bindings, bound, freeIsDyn);
    return freeIsDyn ? dynType : type;
  }
  if (type.parameters.length === 0) return type;
  const parameters = type.parameters.map((inner) => substitute(bindings, inner, freeIsDyn));
  const isSame = parameters.every((inner, index) => inner === type.parameters[index]);
  const result = isSame ? type : new CelType(type.kind, type.name, parameters);
  if (result.size > typeSizeMax) throw new RangeError('type is too large');
  return result;
};

/** Gives the type parameters of a signature fresh names, so that different calls do not share their bindings. */
export const instantiate = (types: readonly CelType[], fresh: () => string): CelType[] => {
  const names = new Map<string, CelType>();
  const rename = (type: CelType): CelType => {
    if (type.kind === 'param') {
      const known = names.get(type.name) ?? paramType(fresh());
      names.set(type.name, known);
      return known;
    }
    if (type.parameters.length === 0) return type;
    return new CelType(type.kind, type.name, type.parameters.map(rename));
  };
  return types.map(rename);
};
