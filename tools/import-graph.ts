/** The imports of the project's sources, and the cycles among them. */
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';

export interface Import {
  readonly file: string;
  /** the module specifier as written in the source */
  readonly specifier: string;
  /** the path of the imported file; undefined for a package */
  readonly target: string | undefined;
}

/** True for tests and test helpers. They may import from any part of the project, to test several parts together. */
export const isTestFile = (file: string): boolean => /\.test\.ts$|(^|\/)test(ing|data)\/|\/test-[^/]+$/.test(file);

export function* sources(folder: string): Generator<string> {
  if (!existsSync(folder)) return;
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) yield* sources(path);
    else if (/\.tsx?$/.test(entry.name)) yield path;
  }
}

const importPattern = /^(?:import|export)\s([^'"]*?)['"]([^'"]+)['"]|\bimport\(\s*['"]([^'"]+)['"]\s*\)/gm;

export function importsOf(file: string, text = readFileSync(file, 'utf8')): Import[] {
  return [...text.matchAll(importPattern)].map(([, , specifier = '', dynamic]) => {
    const path = dynamic ?? specifier;
    const target = /^\.\.?\//.test(path) ? normalize(join(dirname(file), path)) : undefined;
    return { file, specifier: path, target };
  });
}

export type Graph = ReadonlyMap<string, ReadonlySet<string>>;

/**
 * Returns the strongly connected components (Tarjan) that have more than one node, each sorted. For example,
 * `a ⇄ b → c` gives `[[a, b]]`.
 */
export function cyclesOf(graph: Graph): string[][] {
  const order = new Map<string, number>();
  const lowest = new Map<string, number>();
  const stack: string[] = [];
  const circles: string[][] = [];
  const lower = (node: string, to: number | undefined): void => {
    if (to !== undefined) lowest.set(node, Math.min(lowest.get(node) ?? to, to));
  };
  const visit = (node: string): void => {
    const own = order.size;
    order.set(node, own);
    lowest.set(node, own);
    stack.push(node);
    for (const next of graph.get(node) ?? []) {
      if (!order.has(next)) {
        visit(next);
        lower(node, lowest.get(next));
      } else if (stack.includes(next)) lower(node, order.get(next));
    }
    if (lowest.get(node) !== own) return;
    const circle = stack.splice(stack.indexOf(node));
    if (circle.length > 1) circles.push(circle.sort());
  };
  for (const node of graph.keys()) if (!order.has(node)) visit(node);
  return circles;
}

function addEdge(graph: Map<string, Set<string>>, from: string, to: string): void {
  graph.getOrInsertComputed(from, () => new Set()).add(to);
}

/** Import cycles between files, including type imports and `import()`. */
export function fileCycles(imports: readonly Import[]): string[][] {
  const graph = new Map<string, Set<string>>();
  for (const { file, target } of imports) if (target !== undefined) addEdge(graph, file, target);
  return cyclesOf(graph);
}

/**
 * Import cycles between sibling folders, keyed by their parent. If `a/x/1.ts` imports `a/y/2.ts`, the graph of `a` has
 * an edge from `x` to `y`.
 */
export function folderCycles(imports: readonly Import[]): Map<string, string[][]> {
  const graphs = new Map<string, Map<string, Set<string>>>();
  for (const { file, target } of imports) {
    if (target === undefined) continue;
    const from = file.split('/');
    const to = target.split('/');
    const depth = from.findIndex((part, i) => part !== to[i]);
    if (depth < 0 || depth >= from.length - 1 || depth >= to.length - 1) continue;
    const parent = from.slice(0, depth).join('/');
    const graph = graphs.getOrInsertComputed(parent, () => new Map<string, Set<string>>());
    addEdge(graph, from[depth] ?? '', to[depth] ?? '');
  }
  return new Map([...graphs].map(([parent, graph]) => [parent, cyclesOf(graph)]));
}
