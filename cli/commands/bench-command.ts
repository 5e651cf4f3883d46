import { Option, type Command } from 'commander';
import type { BenchFlags } from './bench.ts';

const examples = `
Examples:
  kuorum bench
  kuorum bench --replicas 1,3,5 --report bench-report
  kuorum bench --only store --against etcd --kill-leader
  kuorum bench --endpoints https://10.0.0.5:2379 --cacert ca.crt --cert client.crt --key client.key
  kuorum bench --kubeconfig ~/.kube/config -o json`;

/** `kuorum bench`. The exit code is 1 if a measurement has failed, a write was lost, or the cleanup has failed. */
export function registerBenchCommand(program: Command): void {
  program
    .command('bench')
    .description('measure throughput and latency of a temporary cluster, or of any etcd or Kubernetes')
    .option('--replicas <sizes>', 'replica counts of the temporary clusters, such as 1,3,5 (default: 3)')
    .addOption(new Option('--only <part>', 'measure only this part of a temporary cluster').choices(['store', 'api']))
    .option('--against <etcd>', 'also measure etcd, for comparison: `etcd`, or the path of its binary')
    .option(
      '--kill-leader',
      "kill the store's leader under load; show the drop in throughput, and check that no write is lost",
    )
    .option('--duration <time>', 'length of each phase of a measurement', '1s')
    .option('--once', 'run each measurement once, not three times: quicker, but too noisy for a comparison')
    .option('--endpoints <urls>', 'measure this etcd or Kuorum store, with test keys that are deleted afterwards')
    .option('--cacert <file>', "CA certificate that signed the store's certificates")
    .option('--cert <file>', 'client certificate for the store')
    .option('--key <file>', 'private key of the client certificate')
    .option('--insecure-skip-tls-verify', 'accept any certificate of the store')
    .option('--user <name>', 'name:password, or only the name with --password')
    .option('--password <password>', "the user's password")
    .option('--kubeconfig <file>', 'measure this Kubernetes cluster, in a new namespace that is deleted afterwards')
    .option('--context <name>', 'a context of the kubeconfig')
    .option('--image <name>', 'image of the pods in that cluster (default: registry.k8s.io/pause:3.10)')
    .option('--report <dir>', 'write report.html and report.json to this directory')
    .addOption(new Option('-o, --output <format>', 'json (default: tables)').choices(['json']))
    .addHelpText('after', examples)
    .action(async (flags: BenchFlags) => (await import('./bench.ts')).bench(flags));
}
