/**
 * Counters that the devices of a pool share, such as the memory of a partitioned GPU.
 * Each is named `<counter set>/<counter>`, for example `card/memory`.
 */
import { parseQuantity, type Quantity } from '../meta/quantity.ts';
import type { CounterSet, Device } from '../types/resource-v1.ts';

type Amounts = readonly (readonly [name: string, amount: Quantity])[];

const amountsIn = (set: string, counters: CounterSet['counters'] | undefined): Amounts =>
  Object.entries(counters ?? {}).map(([name, { value }]) => [`${set}/${name}`, parseQuantity(value)] as const);

/** Returns the pool's capacity for each counter. */
export const countersOf = (sets: Iterable<CounterSet>): Map<string, Quantity> =>
  new Map([...sets].flatMap(({ name, counters }) => amountsIn(name, counters)));

/** Returns how much of each counter a device consumes while it is allocated. */
export const usesOf = ({ consumesCounters }: Device): Amounts =>
  (consumesCounters ?? []).flatMap(({ counterSet, counters }) => amountsIn(counterSet, counters));
