/**
 * Counters that the devices of a pool share, such as the memory of a GPU that is divided.
 * Their names are `card/memory`.
 */
import { parseQuantity, type Quantity } from '../meta/quantity.ts';
import type { CounterSet, Device } from '../types/resource-v1.ts';

type Amounts = readonly (readonly [name: string, amount: Quantity])[];

const amountsIn = (set: string, counters: CounterSet['counters'] | undefined): Amounts =>
  Object.entries(counters ?? {}).map(([name, { value }]) => [`${set}/${name}`, parseQuantity(value)] as const);

/** Returns what a pool has of each counter. */
export const countersOf = (sets: Iterable<CounterSet>): Map<string, Quantity> =>
  new Map([...sets].flatMap(({ name, counters }) => amountsIn(name, counters)));

/** Returns what a device takes of each counter while a claim has it. */
export const usesOf = ({ consumesCounters }: Device): Amounts =>
  (consumesCounters ?? []).flatMap(({ counterSet, counters }) => amountsIn(counterSet, counters));
