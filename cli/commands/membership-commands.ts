import type { Command } from 'commander';
import { dataDirOf } from '../../cluster/files.ts';
import type { ClusterPlace } from '../../cluster/files.ts';
import { dataDirText, withCluster } from '../choice/data-dir.ts';
import type * as MembershipActions from './membership-actions.ts';

interface MemberCommand {
  readonly usage: string;
  readonly text: string;
  readonly example: string;
  readonly run: (actions: typeof MembershipActions, dataDir: string, replica: string) => Promise<void>;
}

const replaceText = 'replace a replica with a new, empty member, which copies its data from the others';

const memberCommands: readonly MemberCommand[] = [
  {
    usage: 'list',
    text: 'list the members of the store with their roles',
    example: 'kuorum member list',
    run: (actions, dataDir) => actions.memberList(dataDir),
  },
  {
    usage: 'add <replica>',
    text: 'add a removed replica again: it joins as a learner and becomes a voter when it has caught up',
    example: 'kuorum member add replica-3',
    run: (actions, dataDir, replica) => actions.memberAdd(dataDir, replica),
  },
  {
    usage: 'promote <replica>',
    text: 'wait until a learner has caught up, then make it a voter',
    example: 'kuorum member promote replica-3',
    run: (actions, dataDir, replica) => actions.memberPromote(dataDir, replica),
  },
  {
    usage: 'remove <replica>',
    text: 'remove a replica from the cluster permanently, and move its data aside',
    example: 'kuorum member remove replica-3',
    run: (actions, dataDir, replica) => actions.memberRemove(dataDir, replica),
  },
  {
    usage: 'replace <replica>',
    text: replaceText,
    example: 'kuorum replace replica-2',
    run: (actions, dataDir, replica) => actions.replace(dataDir, replica),
  },
];

function register(parent: Command, { usage, text, example, run }: MemberCommand): void {
  const command = withCluster(parent.command(usage).description(text));
  command.addHelpText('after', `\nExamples:\n  ${example}`).action(async (...parameters: unknown[]) => {
    const [replica, options] = typeof parameters[0] === 'string' ? parameters : ['', parameters[0]];
    const actions = await import('./membership-actions.ts');
    await run(actions, dataDirOf(options as ClusterPlace), replica as string);
  });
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
      'rebuild the store from the most up-to-date surviving replica after the quorum is permanently lost; lists possible data loss and asks before it changes anything',
    )
    .option('--data-dir <dirs...>', `${dataDirText}, or the data directories of all surviving \`kuorum etcd\` members`)
    .option('--yes', 'recover without asking')
    .addHelpText(
      'after',
      '\nExamples:\n  kuorum down && kuorum recover && kuorum up\n  kuorum recover --data-dir m1.etcd m2.etcd',
    )
    .action(async ({ dataDir, yes }: { dataDir?: string[]; yes?: boolean }) => {
      const { recover } = await import('../recovery/recover.ts');
      await recover(dataDir ?? [dataDirOf({}, 'project')], yes === true);
    });
}
