/** Adds and compares lists of quantities by resource name, like Kubernetes' quota package. */
import {
  addQuantities,
  compareQuantities,
  formatQuantity,
  parseQuantity,
  QuantityError,
  subtractQuantities,
  zeroQuantity,
  type Quantity,
} from './quantity.ts';

export type QuantityList = ReadonlyMap<string, Quantity>;

/** Returns zero for an invalid quantity instead of throwing: reporting it is the job of validation. */
function readQuantity(text: unknown): Quantity {
  try {
    return parseQuantity(String(text));
  } catch (error) {
    if (error instanceof QuantityError) return zeroQuantity;
    throw error;
  }
}

export const quantityList = (list: Readonly<Record<string, string>> | undefined): Map<string, Quantity> =>
  new Map(Object.entries(list ?? {}).map(([name, text]) => [name, readQuantity(text)]));

export const quantityTexts = (list: QuantityList): Record<string, string> =>
  Object.fromEntries([...list].sort(([a], [b]) => (a < b ? -1 : 1)).map(([name, q]) => [name, formatQuantity(q)]));

export function addLists(a: QuantityList, b: QuantityList): Map<string, Quantity> {
  const sum = new Map(a);
  for (const [name, quantity] of b) {
    const own = sum.get(name);
    sum.set(name, own === undefined ? quantity : addQuantities(own, quantity));
  }
  return sum;
}

/** Returns `a` minus `b`, with zero instead of negative results. */
export function subtractLists(a: QuantityList, b: QuantityList): Map<string, Quantity> {
  const left = new Map<string, Quantity>();
  for (const [name, quantity] of a) {
    const other = b.get(name);
    const rest = other === undefined ? quantity : subtractQuantities(quantity, other);
    left.set(name, rest.nano < 0n ? { nano: 0n, format: rest.format } : rest);
  }
  for (const name of b.keys()) if (!left.has(name)) left.set(name, zeroQuantity);
  return left;
}

export function maxLists(a: QuantityList, b: QuantityList): Map<string, Quantity> {
  const most = new Map(a);
  for (const [name, quantity] of b) {
    const own = most.get(name);
    if (own === undefined || compareQuantities(quantity, own) > 0) most.set(name, quantity);
  }
  return most;
}

export const maskList = (list: QuantityList, names: Iterable<string>): Map<string, Quantity> => {
  const wanted = new Set(names);
  return new Map([...list].filter(([name]) => wanted.has(name)));
};

export const withoutZeros = (list: QuantityList): Map<string, Quantity> =>
  new Map([...list].filter(([, quantity]) => quantity.nano !== 0n));

/** Returns the names whose value in `a` exceeds that in `b`. Names that are missing in `b` have no limit. */
export const exceeding = (a: QuantityList, b: QuantityList): string[] =>
  [...a].filter(([name, quantity]) => quantity.nano > (b.get(name)?.nano ?? quantity.nano)).map(([name]) => name);

export const equalLists = (a: QuantityList, b: QuantityList): boolean =>
  a.size === b.size && [...a].every(([name, quantity]) => b.get(name)?.nano === quantity.nano);

/** `pods=1,requests.cpu=500m` */
export const listText = (list: QuantityList): string =>
  Object.entries(quantityTexts(list))
    .map(([name, text]) => `${name}=${text}`)
    .join(',');
