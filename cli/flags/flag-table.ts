import type { Flag } from './flags.ts';

export interface FlagGroup {
  readonly title: string;
  readonly flags: readonly Flag[];
}

export const file = (name: string, text: string): Flag => ({ name, type: 'text', text });
export const list = (name: string, text: string, fallback?: string): Flag => ({
  name,
  type: 'list',
  text,
  fallback,
});
export const toggle = (name: string, text: string, fallback = false): Flag => ({
  name,
  type: 'boolean',
  fallback: String(fallback),
  text,
});
export const count = (name: string, fallback: number, text: string, atLeast = 0): Flag => ({
  name,
  type: 'number',
  fallback: String(fallback),
  text,
  atLeast,
});
export const time = (name: string, fallback: string, text: string, atLeast = 0): Flag => ({
  name,
  type: 'duration',
  fallback,
  text,
  atLeast,
});
export const choice = (name: string, choices: readonly string[], text: string): Flag => ({
  name,
  type: 'text',
  fallback: choices[0],
  choices,
  text,
});
