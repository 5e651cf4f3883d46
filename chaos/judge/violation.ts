import type { Violation } from '../../check/index.ts';

/** Returns a violation that refers to no operations of the history. */
export const violation = (checker: string, text: string): Violation => ({ checker, text, operations: [] });
