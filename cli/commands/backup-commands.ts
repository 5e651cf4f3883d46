import { Option, type Command } from 'commander';
import { notice } from '../../base/print.ts';
import { endSignals } from '../../base/system/end-signals.ts';
import type { RestoreFlags } from '../backup/snapshot-actions.ts';
import type { StoreAddress, StoreOptions } from '../backup/store-connection.ts';
import { UserError } from '../../base/user-error.ts';
import { dataDirOf, defaultRevisionBump, homePath } from '../../cluster/files.ts';
import { dataDirText } from '../choice/data-dir.ts';
import { durationMsOf, wholeNumber } from './describe-command.ts';

/** Adds the flags for connecting to a store. They have the same names as in etcdctl. */
const withStore = (command: Command): Command =>
  command
    .option(
      '--endpoints <urls>',
      'client URLs, tried in order (default: the local cluster, else http://127.0.0.1:2379)',
    )
    .option('--cacert <file>', "CA certificate that signed the store's certificates")
    .option('--cert <file>', 'client certificate')
    .option('--key <file>', 'private key of the client certificate')
    .option('--user <name>', 'name:password, or only the name with --password; the user needs the role root')
    .option('--password <password>', "the user's password")
    .option('--data-dir <dir>', dataDirText)
    .option('-f, --file <cluster.yaml>', 'configuration file of the local cluster (default: ./cluster.yaml)');

async function addressOf(options: StoreOptions): Promise<StoreAddress> {
  const { checkAddress, storeAddress } = await import('../backup/store-connection.ts');
  const address = storeAddress(options, options.endpoints === undefined ? dataDirOf(options) : '');
  const warning = checkAddress(address, options, process.env);
  if (warning !== undefined) notice(warning);
  return address;
}

function untilSignal(): AbortSignal {
  const abort = new AbortController();
  for (const name of endSignals) process.once(name, () => abort.abort());
  return abort.signal;
}

function registerSnapshot(program: Command): void {
  const snapshot = program
    .command('snapshot')
    .description("save, inspect and restore snapshots of Kuorum's store or of etcd")
    .addHelpText('after', '\nExamples:\n  kuorum snapshot save backup.db\n  kuorum snapshot status backup.db -w table');
  withStore(snapshot.command('save <file>'))
    .description('save a snapshot from one member, like `etcdctl snapshot save`; works without a leader')
    .addHelpText(
      'after',
      '\nExamples:\n  kuorum snapshot save backup.db\n  kuorum snapshot save backup.db --endpoints http://127.0.0.1:2379',
    )
    .action(async (file: string, options: StoreOptions) => {
      const address = await addressOf(options);
      await (await import('../backup/snapshot-actions.ts')).save(file, address, untilSignal());
    });
  snapshot
    .command('status <file>')
    .description('verify a snapshot, and print its revision, number of keys and size')
    .option('-w, --write-out <format>', 'simple, table or json', 'simple')
    .addHelpText('after', '\nExamples:\n  kuorum snapshot status backup.db -w table')
    .action(async (file: string, { writeOut }: { writeOut: string }) => {
      await (await import('../backup/snapshot-actions.ts')).status(file, writeOut);
    });
  snapshot
    .command('restore <file>')
    .description(
      'create the data directory of a `kuorum etcd` member from a snapshot; use the same file for every member of the new cluster',
    )
    .option('--name <name>', "the member's name", 'default')
    .option('--data-dir <dir>', 'directory to create; must not exist yet (default: <name>.etcd)')
    .option('--initial-cluster <members>', 'name=peerURL,... of all members (default: only this member)')
    .option('--initial-cluster-token <token>', 'token that distinguishes this cluster from others', 'etcd-cluster')
    .option(
      '--initial-advertise-peer-urls <urls>',
      'URLs at which the other members reach this one',
      'http://localhost:2380',
    )
    .option(
      '--skip-hash-check',
      'accept a file whose SHA-256 checksum is missing or wrong, such as a copied database file',
    )
    .option(
      '--bump-revision <n>',
      'number to add to the revision, so that clients never see the revision go backwards',
      wholeNumber('--bump-revision'),
      0,
    )
    .option(
      '--mark-compacted',
      'with --bump-revision: mark all earlier revisions as compacted, so that clients restart their watches',
    )
    .addHelpText(
      'after',
      '\nExamples:\n  kuorum snapshot restore backup.db --data-dir m1.etcd\n  kuorum etcd --data-dir m1.etcd',
    )
    .action(async (file: string, options: RestoreFlags) => {
      await (await import('../backup/snapshot-actions.ts')).restore(file, options);
    });
}

interface BackupFlags extends StoreOptions {
  readonly every: number;
  readonly keep?: number;
  readonly to: string;
  readonly once?: boolean;
}

function registerBackup(program: Command): void {
  withStore(program.command('backup'))
    .description('save and verify snapshots on a schedule, and keep the newest ones')
    .requiredOption('--to <dir>', 'directory for the backups')
    .addOption(
      new Option('--every <duration>', 'time between backups')
        .default(3_600_000, '1h')
        .argParser((text) => durationMsOf('--every', text)),
    )
    .option(
      '--keep <n>',
      'number of backups to keep (default: 24, or as many as the directory already has)',
      wholeNumber('--keep'),
    )
    .option('--once', 'save one backup now and exit; the exit code is 1 if it fails')
    .addHelpText(
      'after',
      '\nExamples:\n  kuorum backup --every 1h --keep 24 --to backups\n  kuorum backup --once --to backups --endpoints https://h1:2379,https://h2:2379 --cacert ca.crt --cert c.crt --key c.key',
    )
    .action(async ({ every, keep, to, once = false, ...store }: BackupFlags) => {
      if (keep === 0) throw new UserError('--keep must be at least 1');
      if (every === 0 && !once) throw new UserError('--every must be more than 0. For one backup, use --once');
      const { backUpEvery } = await import('../backup/backup-schedule.ts');
      const address = await addressOf(store);
      await backUpEvery({ address, directory: homePath(to), everyMs: every, keep, once, signal: untilSignal() });
    });
}

function registerRestore(program: Command): void {
  program
    .command('restore <file>')
    .description("replace a local cluster's data with a snapshot; stop the cluster first")
    .option('--data-dir <dir>', dataDirText)
    .option(
      '-f, --file <cluster.yaml>',
      "configuration file, used if the cluster's folder is lost (default: ./cluster.yaml)",
    )
    .option(
      '--bump-revision <n>',
      'number to add to the revision, so that clients never see the revision go backwards',
      wholeNumber('--bump-revision'),
      defaultRevisionBump,
    )
    .option(
      '--skip-hash-check',
      'accept a file whose SHA-256 checksum is missing or wrong, such as a copied database file',
    )
    .addHelpText(
      'after',
      '\nExamples:\n  kuorum down && kuorum restore backups/kuorum-20260102T030405Z.db && kuorum up',
    )
    .action(async (file: string, options: { bumpRevision: number }) => {
      await (await import('../backup/restore-cluster.ts')).restoreCluster(file, options);
    });
}

function registerVerify(program: Command): void {
  program
    .command('verify')
    .argument('[dir]', `a member's data directory, or ${dataDirText}`)
    .option('--data-dir <dir>', 'the same as the argument')
    .description('check the data of a stopped cluster or member for damage; changes nothing')
    .addHelpText('after', '\nExamples:\n  kuorum verify\n  kuorum verify m1.etcd\n  kuorum verify m1.etcd/raft')
    .action(async (dir: string | undefined, { dataDir }: { dataDir?: string }) => {
      if (dir !== undefined && dataDir !== undefined)
        throw new UserError('give the folder only once, without --data-dir');
      await (await import('../backup/verify-actions.ts')).verify(dataDirOf({ dataDir: dir ?? dataDir }));
    });
}

export function registerBackupCommands(program: Command): void {
  registerSnapshot(program);
  registerBackup(program);
  registerRestore(program);
  registerVerify(program);
}
