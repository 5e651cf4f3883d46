import { execFileSync } from 'node:child_process';
import t from 'tap';
import { createProgram } from '../program.ts';
import { complete, completionScripts } from './completion.ts';

const lines: [string, string[]][] = [
  ['res', ['reset', 'resume', 'restore']],
  ['member re', ['remove', 'replace']],
  ['up --detach --r', ['--replicas', '--runtime']],
  ['up --runtime s', ['simulated']],
  ['up -f ', []],
  ['kill ', ['leader', 'replica-1', 'node-1']],
  ['replace ', ['replica-1']],
  ['completion z', ['zsh']],
  ['cre', []],
];
void t.test('complete offers commands, flags and their values', (t) => {
  const program = createProgram();
  for (const [line, words] of lines) {
    t.strictSame(
      complete(program, line.split(' '), () => ['replica-1', 'node-1']),
      words,
      line,
    );
  }
  t.end();
});

void t.test('the script for bash passes the words up to the cursor', (t) => {
  const typed = 'COMP_WORDS=(kuorum up "" later); COMP_CWORD=2; _kuorum; echo "${COMPREPLY[*]}"';
  const script = `kuorum() { printf '<%s>\\n' "$@"; }\n${completionScripts['bash']}\n${typed}`;
  t.equal(execFileSync('bash', ['-c', script], { encoding: 'utf8' }), '<__complete> <up> <>\n');
  t.end();
});

const habits: [string, RegExp][] = [
  ['create cluster --name x', /`kuorum up --detach` creates/],
  ['cluster create x', /`kuorum up --detach` creates/],
  ['get clusters', /`kuorum list`/],
  ['delete cluster', /`kuorum reset` deletes/],
  ['load docker-image a', /`kuorum image load/],
  ['export kubeconfig', /`kuorum kubeconfig`/],
  ['delete pod a', /kubectl works with objects/],
];
void t.test('commands from kind and k3d fail with a hint at Kuorum’s equivalent', async (t) => {
  for (const [line, message] of habits) {
    await t.rejects(createProgram().parseAsync(line.split(' '), { from: 'user' }), { message }, line);
  }
});
