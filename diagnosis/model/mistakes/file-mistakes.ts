import { closest } from '../../../base/text/suggest.ts';
import { guess } from '../causes/cause.ts';
import { containersIn, wordsOf } from '../causes/spec-references.ts';
import { subPathCause } from '../causes/sub-path-causes.ts';
import { shell } from './command-mistakes.ts';
import {
  mentionsPath,
  missingProgram,
  mountedFilesOf,
  mountsOf,
  originOf,
  logContains,
  type Mistake,
  type Suspect,
} from './suspect.ts';

const absence = /no such file|ENOENT|not found|not exist|(cannot|can't|could not|unable to) (find|open|access)/i;
const folderError = /is a directory|EISDIR|not a directory/i;
/** the folders of an image's usual PATH */
const programFolders = ['/bin', '/usr/bin', '/usr/local/bin', '/sbin', '/usr/sbin', '/usr/local/sbin'];
const baseOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/** Diagnoses CRLF line endings or a bad `#!` line in mounted scripts that the container's command or log mentions. */
export function scriptMistakes(suspect: Suspect): Mistake[] {
  const words = wordsOf(suspect.container);
  const isShell = shell.test(words[0] ?? '');
  return mountedFilesOf(suspect).flatMap((file): Mistake | [] => {
    const { name, value = '', field } = file;
    const isProgram = words[0] === name || logContains(suspect, `exec ${name}:`);
    const isNamed = words.some((word) => word.includes(baseOf(name))) || logContains(suspect, name);
    const isForShell = /\.(ba)?sh$|\.env$/.test(name) || /^#!.*sh\b/.test(value) || (isShell && words[1] === name);
    const showsReturn = logContains(suspect, /\r.|\\r|\^M/);
    const script = `The script ${name}${originOf(file)}`;
    if (value.includes('\r\n') && (isProgram || (isForShell && (isNamed || showsReturn)) || (isNamed && showsReturn))) {
      const advice = 'Save it with LF line endings (dos2unix, or eol=lf in .gitattributes), and apply it again.';
      return { why: `${script} has Windows line endings (CRLF).`, advice, field };
    }
    if (!isProgram || value === '') return [];
    if (!value.startsWith('#!') && logContains(suspect, /exec format error/i)) {
      const advice = 'Make #!/bin/sh its first line, with no empty line, space or byte order mark before it.';
      return { why: `${script} does not begin with #!.`, advice, field };
    }
    if (!logContains(suspect, `exec ${name}: no such file`)) return [];
    const advice = 'After #!, name an interpreter that the image has. Small images often have /bin/sh, but no bash.';
    return { why: `${script} exists, but the image lacks the interpreter that its first line names.`, advice, field };
  });
}

export const subPathMistakes = (suspect: Suspect): Mistake[] =>
  mountsOf(suspect).flatMap(({ mount, files, title, field }) => {
    const names = files?.map(({ name }) => name);
    const cause = names && subPathCause(mount, title, names, field);
    if (cause === undefined) return [];
    const isShown = logContains(suspect, mount.mountPath) || logContains(suspect, folderError);
    return { why: cause.why, advice: isShown ? cause.advice : guess(cause.advice), field: cause.field };
  });

/** Returns the paths that the container's log reports as missing, as in "no such file" lines. */
function absentPaths({ lines, container }: Suspect): string[] {
  const paths = lines
    .filter((line) => absence.test(line))
    // drop prefixes such as `/run.sh: line 3`, because they name the running script, not the missing file
    .map((line) => line.replaceAll(/(?<!\S)\S+:( line)? ?\d+\b/g, ''))
    .flatMap((line) => line.match(/(?<![\w:/.])\.?\/[\w./@+-]*\w/g) ?? []);
  const folder = container.workingDir?.replace(/\/+$/, '') ?? '.';
  return paths.map((path) => (path.startsWith('.') ? folder + path.slice(1) : path));
}

/** Diagnoses misconfigured volume mounts that explain a file error in the container's log. */
export function mountMistakes(suspect: Suspect): Mistake[] {
  const program = missingProgram(suspect) ?? '';
  const searched = /^[\w.+-]+$/.test(program) ? programFolders.map((folder) => `${folder}/${program}`) : [];
  const absent = [...absentPaths(suspect), ...searched];
  const isInInner = (path: string, outer: string): boolean =>
    mountsOf(suspect).some(
      ({ mount: { mountPath } }) => mountPath.length > outer.length && `${path}/`.startsWith(`${mountPath}/`),
    );
  return mountsOf(suspect).flatMap(({ mount: { mountPath, subPath }, files, title, field, volume }): Mistake | [] => {
    const names = files?.map(({ name }) => name);
    const isFileName = /\w\.(?!d$)\w+$/.test(mountPath) || names?.includes(baseOf(mountPath));
    if (!subPath && names && isFileName && logContains(suspect, folderError)) {
      const base = baseOf(mountPath);
      const advice =
        names.length === 0
          ? `To mount one file, add the key ${base} to ${title}, and add subPath: ${base}.`
          : `To mount one file, add subPath: ${closest(base, names) ?? names[0]}.`;
      return { why: `${mountPath} is a folder with the files of ${title}, not a file.`, advice, field };
    }
    const isBelow = (line: string): boolean => line.includes(`${mountPath}/`) && mentionsPath(line, mountPath);
    if (names && suspect.lines.some((line) => /read-only file system/i.test(line) && isBelow(line))) {
      const advice = 'Write elsewhere, or let an init container copy the files to an emptyDir.';
      return { why: `The program writes to ${mountPath}, but ${title} is always mounted read-only.`, advice, field };
    }
    if (
      volume?.persistentVolumeClaim &&
      suspect.lines.some((line) => /permission denied/i.test(line) && mentionsPath(line, mountPath))
    ) {
      const hasGroup = suspect.pod.spec?.securityContext?.fsGroup !== undefined;
      const first = hasGroup ? 'Set' : 'Set securityContext.fsGroup on the pod, or set';
      const advice = guess(`${first} runAsUser to the owner of the files.`);
      return { why: `The container's user lacks permission for ${title} at ${mountPath}.`, advice, field };
    }
    const path = absent.find((each) => each.startsWith(`${mountPath}/`) && !isInInner(each, mountPath));
    const inside = path?.slice(mountPath.length + 1) ?? '';
    if (path === undefined || names?.includes(inside)) return [];
    const similar = names && closest(inside, names);
    if (similar)
      return {
        why: `${path} does not exist, but ${title} has ${similar}, which is similar.`,
        advice: guess('Correct the path or the key.'),
        field,
      };
    return {
      why: `${path} is not in ${title}, which is mounted at ${mountPath} and hides the files that the image has there.`,
      advice: guess(
        'Mount the volume in another folder, mount single files with subPath, or put the file into the volume.',
      ),
      field: `${field}.mountPath`,
    };
  });
}

/** Diagnoses a missing file that is mounted at another path, or may be in a volume that no container mounts. */
export function placeMistakes(suspect: Suspect): Mistake[] {
  const files = mountedFilesOf(suspect);
  const absent = absentPaths(suspect).filter((path) => !files.some(({ name }) => name === path));
  const { spec } = suspect.pod;
  const used = containersIn(spec).flatMap(([{ volumeMounts = [], volumeDevices = [] }]) =>
    [...volumeMounts, ...volumeDevices].map(({ name }) => name),
  );
  const unused = spec?.volumes?.find(({ name }) => !used.includes(name));
  return absent.flatMap((path) => {
    const file = files.find(({ name }) => baseOf(name) === baseOf(path));
    if (file === undefined) {
      if (unused === undefined) return [];
      const why = `${path} does not exist, and no container mounts the volume ${unused.name}.`;
      return { why, advice: guess('Add the volume to volumeMounts.'), field: suspect.path };
    }
    const why = `The program looks for ${path}, but the file is mounted as ${file.name}.`;
    return {
      why,
      advice: guess('Correct mountPath, or the path that the program uses.'),
      field: `${file.field}.mountPath`,
    };
  });
}

/** Diagnoses a "permission denied" error that the mode of a mounted file may have caused. */
export const modeMistakes = (suspect: Suspect): Mistake[] =>
  mountsOf(suspect).flatMap(({ mount: { mountPath }, title, volume }) => {
    const type = (['configMap', 'secret'] as const).find((each) => volume?.[each] !== undefined);
    const isDenied = suspect.lines.some((line) => /permission denied/i.test(line) && mentionsPath(line, mountPath));
    if (volume === undefined || type === undefined || !isDenied) return [];
    const mode = volume[type]?.defaultMode ?? 0o644;
    if ((mode & 0o555) === 0o555) return [];
    const isDecimal = [400, 440, 444, 500].includes(mode);
    return {
      why: `The files of ${title} have the mode 0${mode.toString(8)}${isDecimal ? `, because ${mode} without a leading 0 is decimal` : ''}.`,
      advice: guess(
        'Set defaultMode: 0755 for scripts, or 0444 for files that a non-root user reads. The files are never writable.',
      ),
      field: `spec.volumes.${suspect.pod.spec?.volumes?.indexOf(volume)}.${type}`,
    };
  });
