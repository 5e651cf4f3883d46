import type { Command } from 'commander';

export const dataDirText = "the cluster's folder (default: that of this project, or of KUBECONFIG)";

/** Adds the two flags that name a cluster. `fileFlag` replaces `-f, --file` if -f has another meaning. */
export const withCluster = (command: Command, fileFlag = '-f, --file'): Command =>
  command
    .option('--data-dir <dir>', dataDirText)
    .option(`${fileFlag} <cluster.yaml>`, "the cluster's configuration file (default: the project's cluster.yaml)");
