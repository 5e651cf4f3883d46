import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Test } from 'tap';
import { execute, kuorumProgram, type Outcome } from '../../testing/local-cluster.ts';
import { sleep } from '../../base/clock.ts';

/** A command in a documentation page, with the output that the page shows for it. */
export interface Step {
  readonly command: string;
  readonly expected: string[];
}

/** Returns the `$ command` lines of every console block, each with the lines below it. */
export function sessionOf(markdown: string): Step[] {
  const steps: Step[] = [];
  for (const [, block = ''] of markdown.matchAll(/```console\n([\s\S]*?)```/g)) {
    for (const line of block.trimEnd().split('\n')) {
      if (line.startsWith('$ ')) steps.push({ command: line.slice(2), expected: [] });
      else steps.at(-1)?.expected.push(line);
    }
  }
  return steps;
}

export const tutorial = 'docs/tutorial.md';

/** The commands in the README's terminal recording: those of the tutorial's first four sections. */
export const picturedSession = (): Step[] => sessionOf(readFileSync(tutorial, 'utf8').replace(/^## 5\. [^]*/m, ''));

/**
 * Returns a pattern for the output. A line `...` matches any lines, and `...` inside a line any text.
 * The amount of whitespace does not matter.
 */
export function patternOf(lines: readonly string[]): RegExp {
  const linePattern = (line: string): string =>
    line
      .trim()
      .split('...')
      .map((part) => part.replace(/[.*+?^${}()|[\]\\]/g, '\\$&').replace(/\s+/g, '\\s+'))
      .join('.*?');
  const parts = lines.map((line) => (line.trim() === '...' ? '(?:.*\\n)*?' : `\\s*${linePattern(line)}\\s*\\n`));
  return new RegExp(`^${parts.join('')}(?:\\s*\\n)*$`);
}

/**
 * Returns a function that runs a page's command lines in the folder, with this repository's `kuorum`. When the test
 * ends, it kills the commands that end with `&`.
 */
export function shellIn(t: Test, folder: string, moreEnv: Readonly<Record<string, string>> = {}) {
  const { command, args } = kuorumProgram([]);
  const program = [command, ...args].join(' ');
  const kubeconfig = join(folder, '.kuorum', 'kubeconfig');
  const env = { KUBECONFIG: kubeconfig, HOME: folder, NO_COLOR: '1', ETCDCTL_API: '3', ...moreEnv };
  const run = (line: string): Promise<Outcome> => {
    const own = line.replaceAll(/\bkuorum (?=[a-z])/g, `${program} `).replace(/&$/, '& echo $! >> pids');
    return execute('sh', ['-c', own], { env, cwd: folder, timeoutMs: 180_000 });
  };
  t.teardown(() => run('kill -KILL $(cat pids)'));
  return run;
}

/** Commands that change nothing. */
const readOnlyCommand =
  /^(export [^;]*; *)?(kubectl (.* )?(get|wait|auth can-i)|(npx )?kuorum (status|why|member list)|curl|grep|etcdctl .*get) /;
const timeoutMs = 120_000;

/**
 * Runs the commands in order, and compares their output with the page. It retries read-only commands for a while,
 * because a replica may see a change a moment later, and a reader would also try again.
 */
export async function playSession(
  t: Test,
  steps: readonly Step[],
  run: (command: string) => Promise<Outcome>,
): Promise<void> {
  for (const { command, expected } of steps) {
    const pattern = patternOf(expected);
    const attempt = async () => {
      const { code, stdout, stderr } = await run(command);
      return { code, stderr, printed: stdout === '' ? '' : `${stdout.trimEnd()}\n` };
    };
    let found = await attempt();
    const isRight = (): boolean => found.code === 0 && pattern.test(found.printed);
    const deadline = performance.now() + (readOnlyCommand.test(`${command} `) ? timeoutMs : 0);
    for (; !isRight() && performance.now() < deadline; await sleep(200)) found = await attempt();
    t.equal(found.code, 0, `${command} exits with 0 ${found.stderr}`);
    t.match(found.printed, pattern, command);
  }
}
