// Short test files share a process, because most take less time to run than Node.js takes to start and load modules.
import { readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';

const filesMax = 24;
/**
 * Matches test files that need their own process: they change or measure the process, start other processes (some
 * re-execute themselves), or add hooks to tap's root test.
 */
const needsOwnProcess =
  /\bprocess\.(?!(ts|pid|ppid|platform|arch|getuid|execPath)\b)|child_process|worker_threads|setFlagsFromString|OwnNetwork|inUserNamespace|withMode|^t\.(?!test\(|setTimeout\(\d)/m;

const topFolder = (file) => file.split('/')[0];

/**
 * Splits the files, in order, into groups that each share a process. Groups of several files take longer, so they are
 * listed first. A file runs alone if `isAlone` returns true for it, or if its text matches `needsOwnProcess`.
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

/** Returns the program that runs a group: the bundle of its only file, or a new file that imports all its bundles. */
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
