/**
 * `node e2e/recording/record.ts`: runs the tutorial's first commands on a real cluster, and saves the terminal
 * session as docs/pictures/session.svg.
 */
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { print } from '../../base/print.ts';
import { picturedSession } from '../testing/documented-session.ts';
import { freePortBlock } from '../../testing/ports.ts';
import { terminalSvg, type TimedLine } from './terminal-svg.ts';

const rows = 24;
const columns = 104;
const typingMs = 30;
/** The longest pause before a line of output. Longer ones are shortened. */
const pauseMsMax = 900;
const picture = 'docs/pictures/session.svg';

const home = mkdtempSync(join(tmpdir(), 'kuorum-recording-'));
const folder = join(home, 'demo');
mkdirSync(folder);
const port = await freePortBlock(3);
const program = join(process.cwd(), 'bin', 'kuorum.cjs');
const dataDir = join(folder, '.kuorum');
const env = { ...process.env, HOME: home, FORCE_COLOR: '1', KUBECONFIG: join(dataDir, 'kubeconfig') };
const prompt = '\u001b[32m$\u001b[0m ';

/** Shows the temporary home folder as `~`, and the API port as the default 6443. */
const asReaderSees = (text: string): string => text.replaceAll(home, '~').replaceAll(`:${port}`, ':6443');

/** Runs a command, and returns its output lines, each with the time since the command started. */
function run(command: string): Promise<TimedLine[]> {
  const own = command
    .replaceAll(/npx kuorum ([a-z]+)/g, `${process.execPath} ${program} $1 --data-dir ${dataDir}`)
    .replace(/(kuorum\.cjs up )/, `$1--port ${port} `);
  const began = performance.now();
  const child = spawn('sh', ['-c', own], { env, cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] });
  const lines: TimedLine[] = [];
  let rest = '';
  child.stdout.on('data', (chunk: Buffer) => {
    const parts = (rest + String(chunk)).split('\n');
    rest = parts.pop() ?? '';
    for (const text of parts) lines.push({ atMs: performance.now() - began, text: asReaderSees(text) });
  });
  return new Promise((resolve, reject) => {
    child.on('close', (code) => (code === 0 ? resolve(lines) : reject(new Error(`${command} ended with ${code}`))));
  });
}

const recorded: TimedLine[] = [];
let nowMs = 500;
try {
  for (const { command } of picturedSession()) {
    nowMs += typingMs * command.length;
    recorded.push({ atMs: nowMs, text: `${prompt}${command}` });
    let before = 0;
    for (const { atMs, text } of await run(command)) {
      nowMs += Math.min(pauseMsMax, Math.max(20, atMs - before));
      before = atMs;
      recorded.push({ atMs: nowMs, text });
    }
    nowMs += 700;
  }
} finally {
  await run('npx kuorum reset --yes').catch(() => {});
  rmSync(home, { recursive: true, force: true });
}
writeFileSync(picture, terminalSvg(recorded, rows, columns));
print(`${picture}: ${recorded.length} lines, ${(nowMs / 1000).toFixed(0)} s`);
