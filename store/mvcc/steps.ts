/** Work that yields between its steps, so that the caller can do other work in between. */
export type Steps<Result = void> = Generator<void, Result, void>;

/** Runs all remaining steps. */
export function finish<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

export const itemsPerStep = 4096;

/** A stable merge sort. A short list takes one step. */
export function* sortInSteps<T>(items: readonly T[], compare: (a: T, b: T) => number): Steps<T[]> {
  if (items.length <= itemsPerStep) return items.toSorted(compare);
  const left = yield* sortInSteps(items.slice(0, items.length >>> 1), compare);
  yield;
  const right = yield* sortInSteps(items.slice(items.length >>> 1), compare);
  const merged: T[] = [];
  for (let l = 0, r = 0; l + r < items.length;) {
    if ((l + r) % itemsPerStep === 0) yield;
    const isLeft = r === right.length || (l < left.length && compare(left[l]!, right[r]!) <= 0);
    merged.push(isLeft ? left[l++]! : right[r++]!);
  }
  return merged;
}
