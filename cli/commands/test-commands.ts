import { dirname, resolve } from 'node:path';
import type { Command } from 'commander';
import { print } from '../../base/print.ts';
import { withCluster } from '../choice/data-dir.ts';
import { examples, wholeNumber, repeated } from './describe-command.ts';
import type { ReplayOptions } from './replay.ts';
import type { RunOptions } from './run.ts';
import { dataDirOf, type ClusterPlace } from '../../cluster/files.ts';

/** Returns the folder with the programs that envtest expects: kube-apiserver, etcd and kubectl. */
const assetsFolder = (): string => resolve(dirname(process.argv[1] ?? ''), '..', 'bin', 'envtest');

function registerRecordings(program: Command): void {
  const record = withCluster(program.command('record <file>'))
    .description('save the objects of a running cluster, their history and all logs in one file')
    .action(async (file: string, options: ClusterPlace) => {
      await (await import('./record.ts')).record(dataDirOf(options), file);
    });
  examples(record, 'kuorum record problem.tgz');

  const replay = program
    .command('replay <file> [command...]')
    .description('run a recording as a cluster on this machine, until Ctrl-C or until the given command exits')
    .option(
      '--at <moment>',
      'open the cluster as it was at this time (UTC) or at this revision: 14:05:09, 2026-01-02T14:05:09Z or 318',
    )
    .option('--history [object]', 'print the change history of all objects, or of the given object, and exit')
    .option('--port <port>', 'port of the Kubernetes API on 127.0.0.1 (default: any free port)', wholeNumber('--port'))
    .action(async (file: string, command: string[], options: ReplayOptions) => {
      await (await import('./replay.ts')).replay(file, command, options);
    });
  examples(
    replay,
    'kuorum replay problem.tgz\nkuorum replay problem.tgz -- kubectl get pods -A\nkuorum replay problem.tgz --history deployment/web\nkuorum replay problem.tgz --at 14:05:09',
  );
}

/** Registers the commands for test suites. */
export function registerTestCommands(program: Command): void {
  const run = program
    .command('run <command...>')
    .description('start a temporary cluster, run a command with KUBECONFIG set, and delete the cluster; for tests')
    .option(
      '--apply <path>',
      'apply this manifest, folder of manifests or kustomization before the command runs; may be repeated',
      repeated,
    )
    .option('--replicas <n>', 'number of control plane replicas: 1 (default), 3, 5 or 7', wholeNumber('--replicas'))
    .option('--nodes <n>', 'number of worker nodes (default: 1)', wholeNumber('--nodes'))
    .option('--runtime <runtime>', 'simulated (default), oci or the socket of a CRI runtime')
    .option(
      '--record <file>',
      'if the command fails, record the cluster in this file for `kuorum replay` (default: a temporary file)',
    )
    .passThroughOptions()
    .action(async (command: string[], options: RunOptions) => {
      process.exitCode = await (await import('./run.ts')).run(command, options);
    });
  examples(
    run,
    'kuorum run pytest\nkuorum run --apply config/crd -- go test ./...\nkuorum run --replicas 3 ./smoke.sh',
  );

  registerRecordings(program);

  const envtest = program
    .command('envtest')
    .description("print the folder to set as KUBEBUILDER_ASSETS, so that controller-runtime's envtest uses Kuorum")
    .option('--controllers', 'also run the garbage collector and the controller that finishes deleting namespaces')
    .action(({ controllers }: { controllers?: boolean }) => {
      print(resolve(assetsFolder(), controllers ? 'controllers' : ''));
    });
  examples(
    envtest,
    'KUBEBUILDER_ASSETS="$(kuorum envtest)" go test ./...\nKUBEBUILDER_ASSETS="$(kuorum envtest --controllers)" go test ./...',
  );
}
