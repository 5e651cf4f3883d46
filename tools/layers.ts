/** Checks that imports between folders follow layer-table.ts, and form no cycles. Run: npm run ok layers */
import { readFileSync } from 'node:fs';
import { fileCycles, folderCycles, importsOf, isTestFile, sources, type Import } from './import-graph.ts';
import { clusterEntries, mayImport, pure, rooms, unshipped } from './layer-table.ts';

const folders = [...Object.keys(mayImport), ...unshipped].sort((a, b) => b.length - a.length);
const folderOf = (file: string): string | undefined => folders.find((folder) => file.startsWith(`${folder}/`));

/** Returns a problem if a file in a subfolder (room) imports from a higher-layer sibling, or from the parent folder. */
function roomProblemOf(file: string, target: string): string | undefined {
  for (const [folder, order] of Object.entries(rooms)) {
    if (!file.startsWith(`${folder}/`) || !target.startsWith(`${folder}/`)) continue;
    const [from, to] = [file, target].map((path) => path.slice(folder.length + 1).split('/')) as [string[], string[]];
    if (from.length === 1 || from[0] === to[0]) continue;
    const home = from[0] ?? '';
    const room = to[0] ?? '';
    if (!order.includes(home)) return `tools/layer-table.ts does not list ${folder}/${home}/`;
    if (to.length === 1) return `${folder}/${home}/ may not import files of ${folder}/ itself (${room})`;
    if (order.indexOf(room) > order.indexOf(home))
      return `${folder}/${home}/ may not import the higher layer ${folder}/${room}/ (${target})`;
  }
  return undefined;
}

function problemOf({ file, specifier, target }: Import): string | undefined {
  const home = folderOf(file) ?? '';
  if (specifier.startsWith('node:')) {
    return pure.includes(home) && !isTestFile(file) ? `pure folder ${home}/ imports ${specifier}` : undefined;
  }
  if (target === undefined) return undefined; // a package, or prose that reads like an import
  const folder = folderOf(target);
  if (folder === undefined) return `imports ${specifier}, which is in no known folder`;
  if (isTestFile(file) || unshipped.includes(home)) return undefined;
  if (target.includes('/testing/') && !['sim', 'tools'].includes(home)) return `imports test code (${specifier})`;
  const allowed = mayImport[home] ?? [];
  if (folder === home) return roomProblemOf(file, target);
  const needsEntry = folder === 'cluster' && !['bench', 'tools'].includes(home);
  if (needsEntry && !clusterEntries.includes(target.slice('cluster/'.length)))
    return `${target} is not a public entry point of cluster/; import it through cluster/cluster.ts`;
  if (folder === 'base' || allowed.includes(folder)) return undefined;
  return `${home}/ may not import ${folder}/ (${specifier})`;
}

/** Returns the first column of the table below a heading of docs/internals/folders.md. */
function documented(heading: string): string[] {
  const text = readFileSync('docs/internals/folders.md', 'utf8');
  const [, section = ''] = text.split(`\n${heading}\n`);
  const end = section.search(/\n#+ /);
  return [...section.slice(0, end < 0 ? undefined : end).matchAll(/^\| `([\w/-]+)` /gm)].map(([, name]) => name ?? '');
}

function documentationProblems(): string[] {
  const top = documented('## Folders and their imports');
  const problems = Object.keys(mayImport)
    .filter((folder) => !top.includes(folder) && !['base', 'tools'].includes(folder))
    .map((folder) => `docs/internals/folders.md: the table of folders lacks ${folder}`);
  for (const [folder, order] of Object.entries(rooms)) {
    const shown = documented(`### Inside \`${folder}\``);
    if (shown.join() !== order.join()) {
      problems.push(
        `docs/internals/folders.md: the subfolders of ${folder}/ are ${order.join(', ')}, but the table shows ${shown.join(', ')}`,
      );
    }
  }
  return problems;
}

function cycleProblems(imports: readonly Import[]): string[] {
  const problems = fileCycles(imports).map((files) => `these files import each other: ${files.join(', ')}`);
  for (const [parent, folderGroups] of folderCycles(imports.filter(({ file }) => !isTestFile(file)))) {
    for (const cycle of folderGroups) {
      problems.push(`folders of ${parent || 'the project'}/ import each other in a cycle: ${cycle.join(', ')}`);
    }
  }
  return problems;
}

const files = [...new Set(folders.map((folder) => folder.split('/')[0] ?? ''))].flatMap((top) => [...sources(top)]);
const imports = files.flatMap((file) => importsOf(file));
const problems = imports.flatMap((found) => {
  const problem = problemOf(found);
  return problem === undefined ? [] : `${found.file}: ${problem}`;
});
problems.push(...cycleProblems(imports), ...documentationProblems());
for (const problem of problems) console.error(problem);
console.log(`layers: ${files.length} files, ${problems.length} problems`);
process.exitCode = problems.length > 0 ? 1 : 0;
