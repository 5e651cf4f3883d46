import type { Command } from 'commander';
import t from 'tap';
import { etcdVersion } from '../store/etcd/member/member.ts';
import { messageOf } from '../base/user-error.ts';
import { createProgram } from './program.ts';
import { version } from '../base/version.ts';

async function printed(...args: string[]): Promise<string> {
  const lines: string[] = [];
  const write = process.stdout.write.bind(process.stdout);
  process.stdout.write = (text: string | Uint8Array): boolean => lines.push(String(text)) > 0;
  try {
    await createProgram()
      .exitOverride()
      .parseAsync(args, { from: 'user' })
      .catch((error: { code?: string }) => {
        if (error.code !== 'commander.version') throw error;
      });
  } finally {
    process.stdout.write = write;
  }
  return lines.join('');
}

void t.test('every command suggests the right flag after a typo', async (t) => {
  const typos: readonly [string[], RegExp][] = [
    [['up', '--replcas=3'], /Did you mean --replicas\?/],
    [['up', '--replcas', '3'], /Did you mean --replicas\?/],
    [['member', 'list', '--data-dri=x'], /Did you mean --data-dir\?/],
    [['scheduler', '--kubconfig=x'], /Did you mean --kubeconfig\?/],
    [['etcd', '--lsten-client-urls=x'], /did you mean --listen-client-urls\?/],
  ];
  for (const [args, answer] of typos) {
    const said: string[] = [];
    const write = process.stderr.write.bind(process.stderr);
    process.stderr.write = (text: string | Uint8Array): boolean => said.push(String(text)) > 0;
    const program = createProgram();
    for (const command of [program, ...program.commands, ...program.commands.flatMap((c) => c.commands)])
      command.exitOverride();
    await program
      .parseAsync(args, { from: 'user' })
      .catch((error: unknown) => said.push(messageOf(error)))
      .finally(() => (process.stderr.write = write));
    t.match(said.join(''), answer, args.join(' '));
  }
});

void t.test('`kuorum --version` prints the Kuorum version, and `kuorum etcd --version` the etcd version', async (t) => {
  t.equal(await printed('--version'), `kuorum ${version}\n`);
  t.match(await printed('etcd', '--version'), `etcd Version: ${etcdVersion}\n`);
});

function helpOf(command: Command): string {
  let help = '';
  command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
  return help;
}

void t.test('the help groups commands by task, with one line for each command', (t) => {
  const help = helpOf(createProgram());
  t.match(help, /\nRun a cluster:\n {2}up +start a cluster\n[^]*\nInject faults:\n[^]*\nMeasure:\n/);
  t.notMatch(help, /\nCommands:/);
  t.notMatch(help, /\n {3}/);
  t.end();
});

void t.test('the help of every command has a description and examples', (t) => {
  const cluster = ['up', 'status', 'kill', 'pause', 'resume', 'stop', 'start', 'down', 'reset', 'doctor'];
  const habits = ['list', 'prune', 'version', 'completion'];
  const growth = ['scale', 'upgrade', 'service', 'invite', 'join', 'leave', 'machine'];
  const look = ['kubeconfig', 'logs', 'url', 'chaos', 'shake', 'bench', 'image', 'dashboard', 'why', 'top'];
  const data = ['backup', 'snapshot', 'restore', 'verify', 'member', 'replace', 'recover'];
  const alone = [
    'etcd',
    'apiserver',
    'controller-manager',
    'cloud-controller-manager',
    'scheduler',
    'kubelet',
    'proxy',
    'cri',
    'dns',
    'run',
    'record',
    'replay',
    'envtest',
  ];
  const program = createProgram();
  const shownBy = (command: Command): Command[] =>
    [...command.createHelp().visibleCommands(command)].filter((inner) => inner.name() !== 'help');
  const commands = shownBy(program);
  t.strictSame(
    commands.map((command) => command.name()).sort(),
    [...cluster, ...growth, ...habits, ...look, ...data, ...alone].sort(),
  );
  for (const command of [program, ...commands, ...commands.flatMap(shownBy)]) {
    // the examples of `kuorum envtest` begin with an environment variable instead of `kuorum`
    const example = command.name() === 'envtest' ? /Examples:\n {2}\S/ : /Examples:\n {2}kuorum /;
    const help = helpOf(command);
    t.match(help, /^Usage: kuorum[^]*Options:/, command.name());
    t.match(help, example, command.name());
  }
  t.end();
});
