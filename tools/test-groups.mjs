// Short test files share a process: to start Node.js and load the modules costs more than most of them.
import { readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';

const filesMax = 24;
/**
 * Such files change, measure or start processes (some start themselves again), or hook into the root test: each keeps
 * its own.
 */
const needsOwnProcess =
  /\bprocess\.(?!(ts|pid|ppid|platform|arch|getuid|execPath)\b)|child_process|worker_threads|setFlagsFromString|OwnNetwork|inUserNamespace|^t\.(?!test\(|setTimeout\(\d)/m;

const topFolder = (file) => file.split('/')[0];

/**
 * Splits the files, in their order, into lists that may share a process.
 * These take long, so they come before single files.
 * @param isAlone further files that keep their own
 */
export function groupTests(root, files, isAlone) {
  const groups = [];
  const singles = [];
  let open;
  for (const file of files) {
    if (isAlone(file) || needsOwnProcess.test(readFileSync(join(root, file), 'utf8'))) {
      singles.push([file]);
      continue;
    }
    if (open === undefined || open.length === filesMax || topFolder(open[0]) !== topFolder(file)) {
      open = [];
      groups.push(open);
    }
    open.push(file);
  }
  return [...groups, ...singles];
}

export const nameOf = (group) =>
  group.length === 1 ? group[0] : `${group.length} files from ${group[0]} to ${group.at(-1)}`;

/** @returns the compiled program that runs the whole group: its one file, or one that imports all */
export function programOf(group, compiled) {
  const programs = group.map(compiled);
  const [first] = programs;
  if (programs.length === 1) return first;
  const program = first.replace(/\.test\.mjs$/, '.group.mjs');
  const folder = join(program, '..');
  const path = (file) => JSON.stringify(`./${relative(folder, file)}`);
  writeFileSync(program, programs.map((file) => `import ${path(file)};\n`).join(''));
  return program;
}
