import type { Command } from 'commander';
import { dataDirOf, type ClusterPlace } from '../../cluster/files.ts';
import { withCluster } from '../choice/data-dir.ts';
import { examples, wholeNumber, repeated } from './describe-command.ts';
import type * as MachineActions from './machine-actions.ts';

const actions = (): Promise<typeof MachineActions> => import('./machine-actions.ts');

const withPlace = (command: Command): Command =>
  withCluster(command)
    .option('--name <name>', 'name of this machine in the cluster (default: its host name)')
    .option('--port <port>', "TCP port for other machines (default: the API's port + 2)", wholeNumber('--port'))
    .option(
      '--address <host>',
      'an additional name or address at which other machines reach this one; repeatable',
      repeated,
    );

/** Registers the commands for clusters that span several machines. */
export function registerMachineCommands(program: Command): void {
  const invite = withPlace(program.command('invite'))
    .description('open a port for other machines, and print the command that lets one of them join')
    .option('--replica', 'the new machine also runs a replica; replicas on three machines survive the loss of one')
    .option('--ttl <duration>', 'how long the token is valid', '1h')
    .action(async (flags: MachineActions.InviteFlags) => (await actions()).invite(dataDirOf(flags), flags));
  examples(invite, 'kuorum invite\nkuorum invite --replica --ttl 10m');
  const join = withPlace(program.command('join <token...>'))
    .description('add this machine to the cluster that invited it, and wait until the machine is ready')
    .option('--nodes <n>', 'number of nodes on this machine (default: 1)', wholeNumber('--nodes'))
    .option('--runtime <runtime>', 'container runtime of these nodes: auto, oci or simulated')
    .option('--dry-run', 'print the steps, and change nothing')
    .action(async (token: string[], flags: MachineActions.JoinFlags) => (await actions()).join(token.join(''), flags));
  examples(join, 'kuorum join TOKEN\nkuorum join TOKEN --name rack-2 --nodes 0');
  const leave = withCluster(program.command('leave'))
    .description("move this machine's pods away, take it out of its cluster, and delete its data")
    .option('--yes', 'leave without asking')
    .option('--dry-run', 'print the steps, and change nothing')
    .action(async (flags: MachineActions.RemovalFlags) => (await actions()).leave(flags));
  examples(leave, 'kuorum leave');
  const machine = program
    .command('machine')
    .description('change the machines of the cluster; `kuorum status` lists them');
  examples(machine, 'kuorum machine remove b');
  const remove = withCluster(machine.command('remove <name>'))
    .description('take another machine out of the cluster at once, whether it runs or not')
    .option('--dry-run', 'print the steps, and change nothing')
    .action(async (name: string, flags: MachineActions.RemovalFlags) =>
      (await actions()).remove(dataDirOf(flags), name, flags),
    );
  examples(remove, 'kuorum machine remove b');
  const find = withCluster(machine.command('find [address...]'))
    .description(
      'if every machine has a new address, look for the others on the local network and at the given addresses',
    )
    .action(async (addresses: string[], place: ClusterPlace) => (await actions()).find(dataDirOf(place), addresses));
  examples(find, 'kuorum machine find\nkuorum machine find 192.168.1.20');
}
