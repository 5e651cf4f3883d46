import type { Command } from 'commander';

export const dataDirText =
  "the cluster's data folder (default: this project's cluster; most commands fall back to the one in KUBECONFIG)";

/** Adds the two flags that select a cluster. Pass `fileFlag` if the command uses -f for something else. */
export const withCluster = (command: Command, fileFlag = '-f, --file'): Command =>
  command
    .option('--data-dir <dir>', dataDirText)
    .option(`${fileFlag} <cluster.yaml>`, "the cluster's configuration file (default: the project's cluster.yaml)");

/** Adds `--kubeconfig` and `--context`, so that the command also works with clusters other than Kuorum. */
export const withKubeAccess = (command: Command): Command =>
  command
    .option('--kubeconfig <file>', 'a kubeconfig, for any Kubernetes cluster')
    .option('--context <name>', 'a context of the kubeconfig');
