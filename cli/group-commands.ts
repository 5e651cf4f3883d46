import type { Command } from 'commander';

/** The command list in `kuorum --help`: the commands grouped by task, each with a one-line summary. */
const groups: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'Run a cluster': {
    up: 'start a cluster',
    status: 'show the leader, the replicas and the nodes',
    kubeconfig: 'print the kubeconfig, or add it to yours',
    scale: 'change the number of replicas or nodes',
    down: 'stop the cluster and keep its data',
    reset: 'stop the cluster and delete its data',
  },
  'Inject faults': {
    chaos: 'run a chaos test',
    kill: 'kill the leader or another component',
    pause: 'suspend a component',
    resume: 'let a paused component continue',
    stop: 'shut down a component gracefully',
    start: 'start a stopped or killed component',
  },
  Measure: {
    bench: 'measure throughput and latency',
    top: 'show the resource usage of pods or nodes',
  },
  'Test an operator': {
    run: 'run a command with a temporary cluster',
    shake: 'find bugs by injecting one fault at a time',
    envtest: "let controller-runtime's envtest use Kuorum",
    record: 'save objects, history and logs in one file',
    replay: 'open a recorded file as a cluster',
  },
  'Work with applications': {
    image: 'load, pull, list and remove images',
    url: "print a Service's address on this machine",
    logs: 'print the logs of pods or of a component',
    why: 'say what is wrong, and what to do',
    dashboard: 'show the cluster in the browser',
  },
  'Use several machines': {
    invite: 'print the command for another machine to join',
    join: 'add this machine to a cluster',
    leave: 'take this machine out of its cluster',
    machine: 'remove a machine, or find machines at new addresses',
  },
  Maintain: {
    doctor: 'find out why a cluster does not start or work',
    upgrade: 'restart a running cluster with this version',
    service: 'let systemd run the cluster',
    list: 'list your clusters',
    prune: 'delete clusters whose project folder is gone',
  },
  'Back up and repair': {
    backup: 'save snapshots, once or on a schedule',
    snapshot: 'save, inspect and restore one snapshot',
    restore: "replace a cluster's data with a snapshot",
    verify: 'check stored data for damage',
    member: "list and change the store's members",
    replace: 'replace a replica with an empty one',
    recover: 'rebuild a store that has lost its majority',
  },
  'Run one part alone': {
    etcd: 'a member of the store',
    apiserver: 'an API server',
    'controller-manager': 'the controllers',
    'cloud-controller-manager': 'the controllers of a cloud provider',
    scheduler: 'the scheduler',
    kubelet: 'a node',
    proxy: 'the Service proxy of a node',
    dns: 'the nameserver',
    cri: 'the container runtime',
  },
  Other: {
    version: 'print the version',
    completion: 'print completions for your shell',
  },
};

/** Sorts the program's list of commands into groups. Each command's own help keeps its full description. */
export function groupCommands(program: Command): void {
  const names = Object.values(groups).flatMap((group) => Object.keys(group));
  // commander lists groups and their commands in the order of this array
  (program.commands as Command[]).sort((a, b) => names.indexOf(a.name()) - names.indexOf(b.name()));
  for (const [task, group] of Object.entries(groups)) {
    for (const command of program.commands) {
      const summary = group[command.name()];
      if (summary !== undefined) command.helpGroup(`${task}:`).summary(summary);
    }
  }
  program.commandsGroup('Other:').helpCommand('help [command]', 'print the help of a command');
  program.configureHelp({ subcommandTerm: (command) => command.name() });
}
