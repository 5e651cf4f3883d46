import t from 'tap';
import { orderShown, type ProblemList } from './problem-list.ts';
import type { Problem } from '../../diagnosis/model/problems.ts';

const listOf = (ids: string, isReady: boolean): ProblemList => ({
  problems: ids.split('').map((id) => ({ id }) as Problem),
  isReady,
  objects: 0,
  pods: 0,
  more: 0,
});

const cases = [
  ['the first list is shown in its own order', undefined, listOf('ab', false), 'ab'],
  ['while objects still load, new problems come last', listOf('b', false), listOf('abc', false), 'bac'],
  ['the end of loading does not reorder the list', listOf('ba', false), listOf('abc', true), 'bac'],
  ['the order stays if no problem is new', listOf('ba', true), listOf('ab', true), 'ba'],
  ['after loading, a new problem re-sorts the list', listOf('ba', true), listOf('nab', true), 'nab'],
] as const;

for (const [title, shown, next, wanted] of cases) {
  void t.test(`orderShown: ${title}`, (t) => {
    const order = orderShown(shown, next).map(({ id }) => id);
    t.equal(order.join(''), wanted);
    t.end();
  });
}
