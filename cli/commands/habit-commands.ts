import { Argument, type Command } from 'commander';
import { print } from '../../base/print.ts';
import { UserError } from '../../base/user-error.ts';
import { dataDirOf, componentsOf, findState } from '../../cluster/files.ts';
import { version } from '../../base/version.ts';
import { complete, completionScripts } from './completion.ts';
import { examples } from './describe-command.ts';

const create = '`kuorum up --detach` creates a cluster for this folder and starts it; see `kuorum up --help`';
const list = '`kuorum list` shows your clusters';
const remove = '`kuorum down` stops the cluster of this folder, and `kuorum reset` deletes it with all its data';
const kubeconfig = '`kuorum kubeconfig` prints the kubeconfig, and with --merge adds it to your own';

/** Hints for users who type a subcommand of the tools `kind`, `k3d` or `minikube`. The first matching pattern wins. */
const answers: readonly (readonly [RegExp, string])[] = [
  [/^(get|export) kubeconfig|^update-context/, kubeconfig],
  [/^export logs/, '`kuorum record FILE` saves objects, events and logs; `kuorum logs` prints logs'],
  [/^load/, '`kuorum image load NAME` loads an image from Docker, Podman or an archive'],
  [/^get nodes|^node/, '`kuorum status` shows the nodes, and `kuorum up --nodes N` changes their number'],
  [/^(get clusters?|cluster (list|ls|get)|ls|clusters|profile)\b|^get$/, list],
  [/^(delete( clusters?| -.*|$)|cluster (delete|rm|stop)|destroy)/, remove],
  [/^(create( cluster| -.*|$)|init|new|cluster)/, create],
  [/^(get|create|delete|apply)/, 'kubectl works with objects: export KUBECONFIG="$(kuorum kubeconfig --path)"'],
];
const foreignCommands =
  'apply cluster clusters create delete destroy export get init load ls new node profile update-context';

function componentsHere(): string[] {
  const layout = findState(dataDirOf({}));
  return layout === undefined ? [] : componentsOf(layout);
}

/** Registers `version`, `completion`, and hidden commands that print hints for users of kind, k3d and minikube. */
export function registerStandardCommands(program: Command): void {
  const versionCommand = program.command('version').description('print the version');
  examples(versionCommand, 'kuorum version');
  versionCommand.action(() => print(`kuorum ${version}`));
  const completion = program
    .command('completion')
    .description('print a script that completes commands and flags in your shell')
    .addArgument(new Argument('<shell>').choices(Object.keys(completionScripts)))
    .action((shell: string) => print(completionScripts[shell] ?? ''));
  examples(completion, 'kuorum completion fish | source\nsource <(kuorum completion bash)');
  const hidden = (name: string): Command =>
    program.command(`${name} [words...]`, { hidden: true }).helpOption(false).allowUnknownOption().passThroughOptions();
  hidden('__complete').action((words: string[]) => complete(program, words, componentsHere).forEach(print));
  for (const name of foreignCommands.split(' ')) {
    hidden(name).action((words: string[]) => {
      const answer = answers.find(([pattern]) => pattern.test([name, ...words].join(' ')))?.[1];
      throw new UserError(`there is no command "${name}". ${answer ?? 'See `kuorum --help`'}`);
    });
  }
}
