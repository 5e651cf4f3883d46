import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { promisify } from 'node:util';
import { outlastShortage } from '../../../base/system/shortage.ts';

/** A host file that is mounted into the image's containers. */
interface ImageMount {
  readonly source: string;
  readonly destination: string;
}

const run = promisify(execFile);
/** Tools for `kubectl exec` and `kubectl cp`. */
const tools = 'sh bash ls cat echo env id hostname sleep true head tail grep date touch mkdir rm cp tar stty'.split(
  ' ',
);
const folders = ['/bin', '/usr/bin'];

function findTool(name: string): ImageMount | undefined {
  const source = folders.map((folder) => `${folder}/${name}`).find(existsSync);
  return source === undefined ? undefined : { source, destination: `/bin/${name}` };
}

/**
 * Returns the paths in the output of `ldd`: `libm.so.6 => /lib/libm.so.6 (0x…)`, and the loader
 * `/lib64/ld-linux-x86-64.so.2 (0x…)`.
 */
export function librariesIn(output: string): string[] {
  const paths = [...output.matchAll(/^\s+(?:\S+ => )?(\/.+?) \(0x[0-9a-f]+\)$/gm)].map(([, path = '']) => path);
  return [...new Set(paths.map((path) => normalize(path)))];
}

let files: Promise<ImageMount[]> | undefined;

/**
 * Returns this machine's Node.js and a few tools with their libraries.
 * Node.js and the libraries keep their host paths, where the loader looks for them.
 */
export const machineFiles = (): Promise<ImageMount[]> => (files ??= findFiles(process.execPath));

async function findFiles(program: string): Promise<ImageMount[]> {
  const found = tools.map(findTool).filter((tool) => tool !== undefined);
  const programs = [program, ...found.map(({ source }) => source)];
  // ldd fails if any of the programs is linked statically, but still lists the libraries of the others
  const output = await outlastShortage(() => run('ldd', programs)).then(
    ({ stdout }) => stdout,
    (error: { stdout?: string }) => error.stdout ?? '',
  );
  const libraries = librariesIn(output);
  const libc = libraries.find((path) => /\/libc\.so/.test(path));
  // glibc before 2.34 loads these libraries to resolve host names
  const forNames = libc === undefined ? [] : ['libnss_dns.so.2', 'libnss_files.so.2', 'libresolv.so.2'];
  const more = ['/etc/ld.so.cache', ...forNames.map((name) => join(dirname(libc ?? ''), name))];
  const kept = new Set([program, ...libraries, ...more.filter(existsSync)]);
  return [...[...kept].map((path) => ({ source: path, destination: path })), ...found];
}
