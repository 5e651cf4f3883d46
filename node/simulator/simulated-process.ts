/**
 * Guesses a process' behaviour from its command line, for a runtime that starts no processes.
 *
 *     sh -c "echo hello; sleep 2; exit 3"   →  prints "hello", exits with 3 after 2 s
 *     nginx -g "daemon off;"                →  runs until it is stopped
 *
 * An unknown program runs forever, except in init containers, Job pods and Helm hook pods, where it exits with 0 after
 * a second.
 *
 * The annotation `kuorum.dev/simulate` (or `kuorum.dev/simulate.<container>`) sets the behaviour:
 *
 *     exit=1 after=2s      exits with 1 after 2 s (without after=: at once; after=infinity: never)
 *     term=ignore          does not react to SIGTERM, so it is killed when the grace period ends
 *     term=0 stop-after=1s exits with 0, one second after SIGTERM
 *     start=fail pull=fail the container cannot be started, its image cannot be pulled
 *     ready=false          its readiness probes fail (started=false, live=false likewise)
 */
import { parseDurationMs, simulateAnnotation } from '../../api/pods/simulation.ts';
import type { Container } from '../../api/types/core-v1.ts';

export interface SimulatedProcess {
  /** undefined if it runs until it is stopped */
  readonly exit: { readonly code: number; readonly afterMs: number } | undefined;
  /** the exit code after SIGTERM; undefined if it ignores the signal */
  readonly termCode: number | undefined;
  readonly termAfterMs: number;
  readonly startFails: boolean;
  /** its output lines, with the time since its start */
  readonly lines: readonly { readonly atMs: number; readonly text: string }[];
}

/**
 * If the kubelet simulates a pod although the user did not ask for simulation, it puts the reason into this sandbox
 * annotation. The log of each container begins with that reason.
 */
export const simulatedBecauseAnnotation = 'kuorum.dev/simulated-because';
/** True if the annotations of a pod or sandbox request simulation on a node with real containers. */
export const asksForSimulation = (annotations: Readonly<Record<string, string>> = {}): boolean =>
  Object.keys(annotations).some(
    (key) =>
      key === simulateAnnotation || key.startsWith(`${simulateAnnotation}.`) || key === simulatedBecauseAnnotation,
  );
/** The kubelet sets this annotation to 'true' on containers that are expected to exit, such as init containers. */
export const runsToCompletionAnnotation = 'kuorum.dev/runs-to-completion';
/**
 * An internal key of `kuorum.dev/simulate`. It makes a program that would eventually exit do so at once. Unlike
 * `after=0s`, it does not end programs that run forever, such as servers.
 */
export const instantSetting = 'instant';

export const exitCodeSigterm = 143;
export const exitCodeSigkill = 137;
/** containerd reports this for a container that cannot be started */
export const exitCodeStartError = 128;
const linesMax = 1000;
const unknownEndsAfterMs = 1000;

/** The state of the interpreter while it steps through a script. */
interface Walk {
  atMs: number;
  lastCode: number;
  /** true after `exit` or `exec`, so that the rest of the script is skipped */
  ended: boolean;
  forever: boolean;
  /** true if an unknown program exits with 0 instead of running forever */
  readonly unknownEnds: boolean;
  readonly lines: { atMs: number; text: string }[];
}

/** Handles an unknown program, whose exit cannot be inferred from the command line. */
function runUnknown(walk: Walk): void {
  if (walk.unknownEnds) {
    walk.atMs += unknownEndsAfterMs;
    walk.lastCode = 0;
  } else walk.forever = true;
}

/** Commands that succeed at once with any arguments. */
const instant = new Set(
  'true : cd mkdir touch set export ls cat date hostname env id whoami pwd uname trap unset chmod chown rm cp mv ln grep sed test [ sync'.split(
    ' ',
  ),
);
const shells = new Set(['sh', 'bash', 'ash', 'dash']);
const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
/** An escaped character or a quoted string. An unclosed quote runs to the end, which keeps the search linear. */
const literal = /\\[^\n]|"(?:[^"\\]|\\[^])*"?|'[^']*'?/g;
const literalOrComment = new RegExp(`(${literal.source})|(?<![^\\s;&|])#.*`, 'g');
const withoutComments = (script: string): string => script.replace(literalOrComment, '$1');

function textOf(quoted: string): string {
  if (quoted.startsWith('\\')) return quoted.slice(1);
  return quoted.startsWith('"') ? quoted.slice(1, -1).replace(/\\(["\\$`])/g, '$1') : quoted.slice(1, -1);
}

function runSleep(args: readonly string[], walk: Walk): void {
  const total = args.reduce((sum, arg) => sum + (parseDurationMs(arg) ?? NaN), 0);
  walk.lastCode = Number.isNaN(total) || args.length === 0 ? 1 : 0;
  if (total === Infinity) walk.forever = true;
  else if (walk.lastCode === 0) walk.atMs += total;
}

function print(walk: Walk, text: string): void {
  if (walk.lines.length < linesMax) walk.lines.push({ atMs: walk.atMs, text });
  walk.lastCode = 0;
}

const isProgram = (word: string): boolean => !/^-|=/.test(word);

function runCommand(argv: readonly string[], walk: Walk): void {
  const [program = '', ...args] = argv;
  const name = baseName(program);
  if (name === 'exit') {
    walk.ended = true;
    walk.lastCode = args[0] === undefined ? walk.lastCode : Number(args[0]) & 255;
  } else if (name === 'sleep' && !args.some((arg) => arg.includes('$'))) runSleep(args, walk);
  else if (name === 'false') walk.lastCode = 1;
  else if (name === 'echo') print(walk, args.filter((arg, i) => i > 0 || !/^-[ne]+$/.test(arg)).join(' '));
  else if (name === 'exec') {
    runCommand(args, walk);
    if (args.length > 0) walk.ended = true;
  } else if (name === 'pause' || (name === 'tail' && args.some((arg) => /^(-\w*[fF]|--follow)/.test(arg)))) {
    walk.forever = true;
  } else if (shells.has(name)) runShell(args, walk);
  else if (name === 'env' && args.some(isProgram)) runCommand(args.slice(args.findIndex(isProgram)), walk);
  else if (instant.has(name)) walk.lastCode = 0;
  // a wrapper such as `nohup sh -c '…'`
  else if (args.some((arg, i) => args[i - 1] === '-c' && isEndless(arg))) walk.forever = true;
  else runUnknown(walk);
}

function runShell(args: readonly string[], walk: Walk): void {
  const at = args.findIndex((arg) => /^-[a-z]*c$/.test(arg));
  const script = at < 0 ? undefined : args[at + 1];
  if (script === undefined) {
    // a plain `sh` without a terminal reads EOF and exits, but `sh script.sh` counts as an unknown program
    if (args.some((arg) => !arg.startsWith('-'))) runUnknown(walk);
  } else {
    runScript(withoutComments(script), walk);
    walk.ended = false; // `exit` ends only the inner shell
  }
}

/** True for loops such as `while true; do …; done`. */
const isEndless = (script: string): boolean =>
  /\bwhile\s+(true|:|\[\s*1\s*\])\s*[;\n]/.test(script) && !/\b(break|exit|return|exec)\b/.test(script);

/** Simulates `a; b && c || d`. A script with loops, functions or substitutions counts as one unknown program. */
function runScript(source: string, walk: Walk): void {
  // numbered marks stand in for quoted strings, so that nothing in them counts as an operator
  const strings: string[] = [];
  const script = source
    .replace(literal, (quoted) =>
      quoted.startsWith('"') && quoted.includes('$(') ? quoted : `\ue000${strings.push(textOf(quoted)) - 1}\ue000`,
    )
    .replace(/\\\n/g, '')
    .replace(/(&&|\|\|)\s+/g, '$1 ');
  const unquote = (word: string): string => word.replace(/\ue000(\d+)\ue000/g, (_, i) => strings[Number(i)] ?? '');
  // a keyword counts only at the start of a command
  const hasKeyword = /(^|[;&|({\n])[ \t]*(while|until|for|if|case|function)\b/.test(script);
  if (hasKeyword || /[|`&]\s*$|\$\(|[^|]\|[^|]|[^&>]&[^&>1-9]/.test(script)) {
    if (isEndless(source)) walk.forever = true;
    else runUnknown(walk);
    return;
  }
  const parts = script.split(/(;|\n|&&|\|\|)/);
  for (let i = 0; i < parts.length && !walk.ended && !walk.forever; i += 2) {
    const operator = parts[i - 1];
    const skip = (operator === '&&' && walk.lastCode !== 0) || (operator === '||' && walk.lastCode === 0);
    const text = (parts[i] ?? '').trim().replace(/\d?>{1,2}\s*\S+/g, '');
    const words =
      text
        .replace(/^(\w+=\S*\s*)+/, '')
        .match(/\S+/g)
        ?.map(unquote) ?? [];
    if (skip || text === '') continue;
    const printed = walk.lines.length;
    runCommand(words.length > 0 ? words : ['true'], walk); // an assignment succeeds
    if (/(?<![2>])>(?!&[12]|\s*\/dev\/std)/.test(parts[i] ?? '')) walk.lines.length = printed; // the output went to a file
  }
}

/** Images whose default command is a shell. Without a terminal, it reads EOF and exits. */
const shellImages = new Set(
  'busybox alpine bash ubuntu debian fedora centos rockylinux almalinux amazonlinux archlinux'.split(' '),
);

/**
 * Returns a container's command with its arguments. Without either, guesses the command from the image name, such as
 * `sh` for `docker.io/library/busybox:1.36`. Returns [] for an unknown image, or if `stdin` keeps a shell open.
 */
export function argvOf(
  { command = [], args = [], stdin }: Pick<Container, 'command' | 'args' | 'stdin'>,
  image: string,
): string[] {
  if (command.length + args.length > 0 || stdin) return [...command, ...args];
  const name = baseName(image).replace(/[:@].*$/, '');
  if (shellImages.has(name)) return ['sh'];
  return name === 'pause' ? ['pause'] : [];
}

/** `argv` is the command with its arguments. An empty `argv` stands for an unknown entry point of the image. */
export function simulatedProcess(
  argv: readonly string[],
  simulation: Record<string, string> = {},
  runsToCompletion = false,
): SimulatedProcess {
  const walk: Walk = { atMs: 0, lastCode: 0, ended: false, forever: false, unknownEnds: runsToCompletion, lines: [] };
  if (argv.length > 0) runCommand(argv, walk);
  else runUnknown(walk);
  const isInstant = simulation[instantSetting] !== undefined && !walk.forever;
  const runMs = isInstant ? 0 : walk.atMs;
  const guessed = walk.forever ? { code: 0, afterMs: Infinity } : { code: walk.lastCode, afterMs: runMs };
  const code = simulation['exit'];
  const scripted = code === undefined ? undefined : { code: Number(code) & 255, afterMs: 0 };
  const exit = scripted ?? guessed;
  const afterMs = parseDurationMs(simulation['after'] ?? '') ?? exit.afterMs;
  const term = simulation['term'];
  return {
    exit: afterMs === Infinity ? undefined : { code: exit.code, afterMs },
    termCode: term === 'ignore' ? undefined : Number(term ?? exitCodeSigterm) & 255,
    termAfterMs: parseDurationMs(simulation['stop-after'] ?? '') ?? 0,
    startFails: simulation['start'] === 'fail',
    lines: isInstant ? walk.lines.map(({ text }) => ({ atMs: 0, text })) : walk.lines,
  };
}
