import type { Command } from 'commander';
import { withCluster, withKubeAccess } from '../choice/data-dir.ts';
import type { PodLogsFlags } from '../logs/pod-logs.ts';
import { examples, wholeNumber, repeated } from './describe-command.ts';

const shown = `kuorum logs deployment/web -f
kuorum logs web --since 10m --include error
kuorum logs -l app=web -A --tail 20 -o json
kuorum logs job/import -n shop --context production
kuorum logs replica-1 --tail 50
kuorum logs node-2 -f`;

/** Registers `kuorum logs`, which prints the logs of a component or of pods. */
export function registerLogs(program: Command): void {
  const logs = withKubeAccess(withCluster(program.command('logs [what]'), '--file'))
    .description(
      'print the logs of pods, merged by time: deployment/web, pod/web-1, or all whose names match a pattern. ' +
        'Or print the log of a cluster component: a replica, a node, front (the balancer), boundary (the router) or link',
    )
    .option('-f, --follow', 'keep printing new lines, including those of new pods')
    .option('--tail <lines>', 'print only the last lines of each container', wholeNumber('--tail'))
    .option('--since <duration>', 'print only lines newer than a duration such as 30s, 10m or 2h')
    .option('-i, --include <pattern>', 'print only lines that match; repeatable', repeated)
    .option('-e, --exclude <pattern>', 'leave out lines that match; repeatable', repeated)
    .option('-o, --output <format>', 'text, json or raw (default: text, or json if a component log is redirected)')
    .option('-n, --namespace <name>', "the pods' namespace (default: that of the context)")
    .option('-A, --all-namespaces', 'pods of all namespaces')
    .option('-l, --selector <labels>', 'pods with these labels')
    .option('-c, --container <pattern>', 'only containers whose names match')
    .option('-p, --previous', 'print the logs of the previous instance of each restarted container')
    .option('--deleted', 'include pods that were deleted within the last hour (Kuorum nodes only)')
    .option('-t, --timestamps', 'print the time of each line')
    .option(
      '--max-log-requests <n>',
      'the maximum number of container logs to read at once (default: 250)',
      wholeNumber('--max-log-requests'),
    )
    .action(async (what: string | undefined, options: PodLogsFlags) => {
      await (await import('../logs/logs.ts')).logs(what, options);
    });
  examples(logs, shown);
}
