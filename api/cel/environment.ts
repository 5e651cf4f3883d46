import { parseType, splitTopLevel, typeOf, type CelType } from './types.ts';
import type { CelValue } from './values.ts';

/** The code of a CEL function. It reports a failure by throwing an EvaluationError. */
export type Implementation = (...args: CelValue[]) => CelValue;

/** The cost of a call, excluding the cost of evaluating its arguments; the default is 1. */
export type CallCost = (args: readonly CelValue[], result: CelValue) => number;

export interface Overload {
  readonly name: string;
  /** true for calls like `target.name(…)`, whose first argument is the target */
  readonly member: boolean;
  readonly args: readonly CelType[];
  readonly result: CelType;
  readonly run: Implementation;
  readonly cost: CallCost | undefined;
}

export interface FunctionDeclaration {
  readonly name: string;
  readonly overloads: readonly Overload[];
}

/** A type with named fields. */
export interface StructDeclaration {
  readonly type: CelType;
  /** returns the type of a field; undefined if there is no such field */
  field(name: string): CelType | undefined;
  /** creates a value; absent if expressions may not construct this type */
  readonly construct?: (fields: ReadonlyMap<string, CelValue>) => CelValue;
}

/** Finds a type by name. A map would not do, because there are infinitely many names like `Object.<field path>`. */
export type StructLookup = (name: string) => StructDeclaration | undefined;

/** A set of functions and types. */
export interface Library {
  /** each entry starts with a signature: `string.charAt(int): string`, `quantity(string): kubernetes.Quantity` */
  readonly functions: readonly FunctionEntry[];
  /** types that expressions can name: `type(x) == kubernetes.URL` */
  readonly types?: readonly CelType[];
}

export type FunctionEntry = readonly [signature: string, run: Implementation, cost?: CallCost];

const signaturePattern = /^(.*?)\(([^()]*)\): (.+)$/;

/** Splits `receiver.name` at the last dot. Function names with dots (`ip.isCanonical`) are in backquotes. */
const splitName = (head: string): { receiver: string | undefined; name: string } => {
  if (head.startsWith('`')) return { receiver: undefined, name: head.slice(1, -1) };
  const dot = head.lastIndexOf('.');
  return dot < 0 ? { receiver: undefined, name: head } : { receiver: head.slice(0, dot), name: head.slice(dot + 1) };
};

const overloadOf = ([signature, run, cost]: FunctionEntry): Overload => {
  const parts = signaturePattern.exec(signature);
  if (parts === null) throw new Error(`invalid signature: ${signature}`);
  const { receiver, name } = splitName(parts[1]!);
  const args = splitTopLevel(parts[2]!).map(parseType);
  if (receiver !== undefined) args.unshift(parseType(receiver));
  const result = parseType(parts[3]!);
  return { name, member: receiver !== undefined, args, result, run, cost };
};

/** The variables, functions and types for expressions. Immutable: extending it creates a new one. */
export class Environment {
  readonly #functions: ReadonlyMap<string, FunctionDeclaration>;
  readonly #variables: ReadonlyMap<string, CelType>;
  readonly #typesByName: ReadonlyMap<string, CelType>;
  readonly #structs: readonly StructLookup[];
  /** true if expressions may use `cel.bind(name, value, expression)` */
  readonly hasBindings: boolean;

  private constructor(
    functions: ReadonlyMap<string, FunctionDeclaration>,
    variables: ReadonlyMap<string, CelType>,
    typesByName: ReadonlyMap<string, CelType>,
    structs: readonly StructLookup[],
    hasBindings: boolean,
  ) {
    this.#functions = functions;
    this.#variables = variables;
    this.#typesByName = typesByName;
    this.#structs = structs;
    this.hasBindings = hasBindings;
  }

  static readonly empty = new Environment(new Map(), new Map(), new Map(), [], false);

  withLibraries(...libraries: readonly Library[]): Environment {
    const functions = new Map(this.#functions);
    const typesByName = new Map(this.#typesByName);
    for (const library of libraries) {
      for (const type of library.types ?? []) typesByName.set(type.name, type);
      for (const entry of library.functions) {
        const overload = overloadOf(entry);
        const { name } = overload;
        functions.set(name, { name, overloads: [...(functions.get(name)?.overloads ?? []), overload] });
      }
    }
    return new Environment(functions, this.#variables, typesByName, this.#structs, this.hasBindings);
  }

  withVariables(variables: Readonly<Record<string, CelType>>): Environment {
    const all = new Map([...this.#variables, ...Object.entries(variables)]);
    return new Environment(this.#functions, all, this.#typesByName, this.#structs, this.hasBindings);
  }

  withStructs(lookup: StructLookup): Environment {
    const structs = [...this.#structs, lookup];
    return new Environment(this.#functions, this.#variables, this.#typesByName, structs, this.hasBindings);
  }

  withBindings(): Environment {
    return new Environment(this.#functions, this.#variables, this.#typesByName, this.#structs, true);
  }

  function(name: string): FunctionDeclaration | undefined {
    return this.#functions.get(name.startsWith('.') ? name.slice(1) : name);
  }

  variable(name: string): CelType | undefined {
    return this.#variables.get(name);
  }

  struct(name: string): StructDeclaration | undefined {
    const plain = name.startsWith('.') ? name.slice(1) : name;
    for (const lookup of this.#structs) {
      const found = lookup(plain);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Resolves a type name that an expression uses as a value, as in `type(x) == kubernetes.URL`. */
  typeNamed(name: string): { readonly type: CelType; readonly value: CelType } | undefined {
    const value = this.#typesByName.get(name) ?? this.struct(name)?.type;
    return value === undefined ? undefined : { type: typeOf(value), value };
  }
}
