import { Command } from 'commander';
import { registerBackupCommands } from './commands/backup-commands.ts';
import { registerChangeCommands } from './commands/change-commands.ts';
import { registerBenchCommand } from './commands/bench-command.ts';
import { registerChaosCommand } from './commands/chaos-command.ts';
import { registerClusterCommands } from './commands/cluster-commands.ts';
import { registerDashboardCommand } from './commands/dashboard-command.ts';
import { registerComponentCommands } from './commands/component-commands.ts';
import { registerTestCommands } from './commands/test-commands.ts';
import { registerStandardCommands } from './commands/habit-commands.ts';
import { registerImageCommands } from './commands/image-commands.ts';
import { registerMachineCommands } from './commands/machine-commands.ts';
import { registerMembershipCommands } from './commands/membership-commands.ts';
import { registerShakeCommand } from './commands/shake-command.ts';
import { groupCommands } from './group-commands.ts';
import { closest } from '../base/text/suggest.ts';
import { version } from '../base/version.ts';

/** Adds "Did you mean" for typos such as `--replcas=3`. commander itself handles only the form `--replcas 3`. */
function suggestFlags(command: Command): void {
  const known = (): string[] => command.options.flatMap(({ long }) => long?.slice(2) ?? []);
  command.configureOutput({
    outputError: (text, write) => {
      const typo = /^error: unknown option '--([^=']+)=/.exec(text)?.[1];
      const name = typo === undefined ? undefined : closest(typo, known());
      write(name === undefined ? text : `${text.trimEnd()}\n(Did you mean --${name}?)\n`);
    },
  });
  for (const inner of command.commands) suggestFlags(inner);
}

/** Creates the `kuorum` command line. Each command loads its code only when it runs. */
export function createProgram(): Command {
  const program = new Command('kuorum')
    .description('A highly available Kubernetes control plane and node, on a Raft-replicated, etcd-compatible store')
    .version(`kuorum ${version}`, '-V, --version')
    // after a command, --version belongs to that command: `kuorum etcd --version` answers like etcd
    .enablePositionalOptions()
    .showHelpAfterError('(use --help to see the options and examples)')
    .addHelpText('after', '\nExamples:\n  kuorum up\n  kuorum kill leader\n  kuorum bench\n  kuorum up --help');
  registerClusterCommands(program);
  registerChangeCommands(program);
  registerDashboardCommand(program);
  registerMembershipCommands(program);
  registerMachineCommands(program);
  registerImageCommands(program);
  registerBackupCommands(program);
  registerComponentCommands(program);
  registerTestCommands(program);
  registerChaosCommand(program);
  registerBenchCommand(program);
  registerShakeCommand(program);
  registerStandardCommands(program);
  groupCommands(program);
  suggestFlags(program);
  return program;
}
