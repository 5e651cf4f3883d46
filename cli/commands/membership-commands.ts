import type { Command } from 'commander';
import { dataDirOf, type ClusterPlace } from '../../cluster/files.ts';
import { dataDirText, withCluster } from '../choice/data-dir.ts';
import type { MemberChange } from './membership-actions.ts';
import { examples } from './describe-command.ts';

interface MemberCommand {
  readonly usage: string;
  readonly text: string;
  readonly example: string;
  /** the membership change that the command makes; absent for `list` */
  readonly change?: MemberChange;
}

const replaceText = 'replace a replica with a new, empty member, which copies its data from the others';

const memberCommands: readonly MemberCommand[] = [
  {
    usage: 'list',
    text: 'list the members of the store with their roles',
    example: 'kuorum member list',
  },
  {
    usage: 'add <replica>',
    text: 'add a removed replica again: it joins as a learner and becomes a voter when it has caught up',
    example: 'kuorum member add replica-3',
    change: 'add',
  },
  {
    usage: 'promote <replica>',
    text: 'wait until a learner has caught up, then make it a voter',
    example: 'kuorum member promote replica-3',
    change: 'promote',
  },
  {
    usage: 'remove <replica>',
    text: 'remove a replica from the cluster permanently, and move its data aside',
    example: 'kuorum member remove replica-3',
    change: 'remove',
  },
  {
    usage: 'replace <replica>',
    text: replaceText,
    example: 'kuorum replace replica-2',
    change: 'replace',
  },
];

function register(parent: Command, { usage, text, example, change }: MemberCommand): void {
  const command = examples(withCluster(parent.command(usage).description(text)), example);
  const actions = () => import('./membership-actions.ts');
  if (change === undefined)
    command.action(async (place: ClusterPlace) => (await actions()).memberList(dataDirOf(place)));
  else {
    command
      .option('--dry-run', 'print the steps, and change nothing')
      .action(async (replica: string, flags: ClusterPlace & { dryRun?: boolean }) =>
        (await actions()).changeMember(dataDirOf(flags), change, replica, flags.dryRun === true),
      );
  }
}

export function registerMembershipCommands(program: Command): void {
  const member = program.command('member').description("list and change the members of the cluster's store");
  for (const command of memberCommands) register(member, command);
  member.addHelpText('after', '\nExamples:\n  kuorum member list\n  kuorum member remove replica-3');
  const replace = memberCommands.find(({ usage }) => usage.startsWith('replace'))!;
  register(program, replace);
  program
    .command('recover')
    .description(
      'after a permanent loss of quorum, rebuild the store from the most up-to-date surviving replica; shows what data may be lost and asks before it changes anything',
    )
    .option('--data-dir <dirs...>', `${dataDirText}, or the data directories of all surviving \`kuorum etcd\` members`)
    .option('--yes', 'recover without asking')
    .option('--dry-run', 'print the report and the steps, and change nothing')
    .addHelpText(
      'after',
      '\nExamples:\n  kuorum down && kuorum recover && kuorum up\n  kuorum recover --data-dir m1.etcd m2.etcd',
    )
    .action(async ({ dataDir, yes, dryRun }: { dataDir?: string[]; yes?: boolean; dryRun?: boolean }) => {
      const { recover } = await import('../recovery/recover.ts');
      await recover(dataDir ?? [dataDirOf({}, 'project')], yes === true, dryRun === true);
    });
}
