import t from 'tap';
import { cyclesOf, fileCycles, folderCycles, importsOf, type Import } from './import-graph.ts';

const of = (file: string, ...lines: string[]): Import[] => importsOf(file, lines.map((line) => `${line}\n`).join(''));

void t.test('cyclesOf finds the strongly connected components of a graph', (t) => {
  const graph = new Map(
    Object.entries({ a: ['b', 'd'], b: ['c'], c: ['a'], d: ['e'], e: ['d'], f: ['a'] }).map(([from, to]) => [
      from,
      new Set(to),
    ]),
  );
  t.strictSame(cyclesOf(graph), [
    ['d', 'e'],
    ['a', 'b', 'c'],
  ]);
  t.end();
});

void t.test('fileCycles counts type imports and import()', (t) => {
  const back = of('x/b.ts', "import { a } from './a.ts';");
  const circle = [['x/a.ts', 'x/b.ts']];
  t.strictSame(fileCycles([...back, ...of('x/a.ts', "import { b, type C } from './b.ts';")]), circle);
  t.strictSame(fileCycles([...back, ...of('x/a.ts', "export { b } from './b.ts';")]), circle);
  t.strictSame(fileCycles([...back, ...of('x/a.ts', "import './b.ts';")]), circle);
  t.strictSame(fileCycles([...back, ...of('x/a.ts', "import type { C } from './b.ts';")]), circle);
  t.strictSame(fileCycles([...back, ...of('x/a.ts', "const b = await import('./b.ts');")]), circle);
  t.end();
});

void t.test('folderCycles finds import cycles between sibling folders, and counts type imports', (t) => {
  const there = of('api/x/deep/1.ts', "import type { Y } from '../../y/2.ts';");
  const back = of('api/y/2.ts', "import { x } from '../x/other/3.ts';");
  t.strictSame([...folderCycles([...there, ...back])], [['api', [['x', 'y']]]]);
  const up = of('api/y/2.ts', "import { x } from '../x.ts';");
  t.strictSame([...folderCycles([...there, ...up])], [['api', []]], 'a file in the parent folder does not count');
  t.end();
});
