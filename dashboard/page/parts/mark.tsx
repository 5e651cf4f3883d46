import type { Level } from '../../../diagnosis/model/state-words.ts';

type Shape = Level | 'done';

/** A dot, a clock, a cross and a tick. */
const paths: Readonly<Record<Shape, string>> = {
  good: 'M5 3.3a1.7 1.7 0 1 0 0 3.4a1.7 1.7 0 0 0 0-3.4z',
  wait: 'M5 .7a4.3 4.3 0 1 0 0 8.6a4.3 4.3 0 0 0 0-8.6zM5 2.7V5.2h2',
  bad: 'M1.5 1.5l7 7M8.5 1.5l-7 7',
  done: 'M1 5.5l2.7 2.7L9 2',
};
const words: Readonly<Record<Shape, string>> = { good: 'well', wait: 'waiting', bad: 'broken', done: 'completed' };

export const isDone = (state: string): boolean => /^(Completed?|Succeeded)$/.test(state);

/**
 * A state as a shape and a colour, so that users need not tell colours apart. `state` is the state's name, such as
 * `Completed`.
 */
export function Mark({ level, state = '', label }: { level: Level; state?: string; label?: string }) {
  const shape = level === 'good' && isDone(state) ? 'done' : level;
  return (
    <svg class={`mark ${shape}`} viewBox="0 0 10 10" role="img" aria-label={label ?? words[shape]}>
      <path d={paths[shape]} />
    </svg>
  );
}
