import type { CallCost, Library } from '../environment.ts';
import { type CelList, EntryMap, mapKey, type CelMap, type CelValue } from '../values.ts';
import { EvaluationError } from '../errors.ts';
import { displayValue } from '../display.ts';
import { listHas } from './equality.ts';

const contains = (list: CelList, sublist: CelList): boolean => {
  for (const value of sublist.values()) if (!listHas(list, value)) return false;
  return true;
};

const intersects = (a: CelList, b: CelList): boolean =>
  b.size > 0 && Array.from(a.values()).some((value) => listHas(b, value));

const product =
  (times: number): CallCost =>
  ([a, b]) =>
    (a as CelList).size * (b as CelList).size * times + 1;

/** Functions that treat lists as sets. */
export const sets: Library = {
  functions: [
    ['`sets.contains`(list<A>, list<A>): bool', (a, b) => contains(a as CelList, b as CelList), product(1)],
    [
      '`sets.equivalent`(list<A>, list<A>): bool',
      (a, b) => contains(a as CelList, b as CelList) && contains(b as CelList, a as CelList),
      product(2),
    ],
    ['`sets.intersects`(list<A>, list<A>): bool', (a, b) => intersects(a as CelList, b as CelList), product(1)],
  ],
};

const insert = (map: CelMap, key: CelValue, value: CelValue): EntryMap => {
  if (map.find(key) !== undefined) throw new EvaluationError(`insert failed: key ${displayValue(key)} already exists`);
  const entries = map instanceof EntryMap ? map : copyOf(map);
  if (mapKey(key) === undefined) throw new EvaluationError('unsupported key type');
  return entries.with(key, value);
};

const copyOf = (map: CelMap): EntryMap => EntryMap.of(Array.from(map.keys(), (key) => [key, map.find(key)!] as const));

/** Functions that `transformMap` and `transformMapEntry` build their maps with. */
export const mapInserts: Library = {
  functions: [
    ['`cel.@mapInsert`(map<K, V>, K, V): map<K, V>', (map, key, value) => insert(map as CelMap, key, value)],
    [
      '`cel.@mapInsert`(map<K, V>, map<K, V>): map<K, V>',
      (map, added) => {
        let result = map as CelMap;
        for (const key of (added as CelMap).keys()) result = insert(result, key, (added as CelMap).find(key)!);
        return result;
      },
    ],
  ],
};
