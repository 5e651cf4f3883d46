/** Formats the table cells that several kinds share, with the text that kubectl shows. */
import { matcherOfSelector, SelectorError } from '../meta/labels.ts';
import type { Container, PodTemplateSpec } from '../types/core-v1.ts';
import type { LabelSelector, ObjectMeta } from '../types/meta-v1.ts';
import { since } from './human-duration.ts';

export const none = '<none>';
export const unset = '<unset>';
export const unknown = '<unknown>';

export const orNone = (text: string | undefined): string => (text ? text : none);

export const age = (object: { metadata?: ObjectMeta }, nowMs: number): string =>
  since(object.metadata?.creationTimestamp, nowMs);

export const nameOf = (object: { metadata?: ObjectMeta }): string => object.metadata?.name ?? '';

/** `{a: '1', b: '2'}` → `a=1,b=2`, sorted by key. */
export function labelsText(labels: Record<string, string> | undefined): string {
  const pairs = Object.entries(labels ?? {}).map(([key, value]) => `${key}=${value}`);
  return orNone(pairs.sort().join(','));
}

/** Formats a selector in the syntax of `-l`: `app=a,tier in (x,y)`. Returns `empty` for an empty selector. */
export function selectorText(selector: LabelSelector | undefined, empty = none): string {
  if (selector === undefined || selector === null) return none;
  try {
    return matcherOfSelector(selector).toString() || empty;
  } catch (error) {
    if (error instanceof SelectorError) return '<error>';
    throw error;
  }
}

/** Returns two comma-separated lists: the containers' names and their images. */
export function containerCells(template: PodTemplateSpec | undefined): [string, string] {
  const containers: readonly Container[] = template?.spec?.containers ?? [];
  return [containers.map((c) => c.name).join(','), containers.map((c) => c.image ?? '').join(',')];
}

/** `a,b,c + 2 more...` */
export function firstFew(texts: readonly string[], most: number, empty: string, total = texts.length): string {
  if (texts.length === 0) return empty;
  const shown = texts.slice(0, most).join(',');
  return total > most ? `${shown} + ${total - most} more...` : shown;
}

const accessModeLetters: Readonly<Record<string, string>> = {
  ReadWriteOnce: 'RWO',
  ReadOnlyMany: 'ROX',
  ReadWriteMany: 'RWX',
  ReadWriteOncePod: 'RWOP',
};

/** Abbreviates the access modes, in a fixed order and without duplicates. */
export const accessModesText = (modes: readonly string[] | undefined): string =>
  Object.entries(accessModeLetters)
    .filter(([mode]) => modes?.includes(mode))
    .map(([, letters]) => letters)
    .join(',');

export const boolText = (value: boolean | undefined): string =>
  value === undefined ? unset : value ? 'True' : 'False';
