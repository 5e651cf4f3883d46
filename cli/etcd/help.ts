import { foreignHelp, groupsHelp } from '../flags/foreign-flag.ts';
import { etcdFlagGroups } from './etcd-flags.ts';
import { foreignFlags } from './foreign-flags.ts';

/** `kuorum etcd --help` */
export function etcdHelp(): string {
  return `Usage: kuorum etcd [flags]

Run one member of the store, with the etcd v3 API and Raft replication. The flags are those of etcd.

Each flag is also an environment variable (--data-dir is ETCD_DATA_DIR) and a key in the configuration file:
  --config-file <file>
      YAML file with flag names as keys; other flags and environment variables are then ignored
  --version
      print the version and exit

Options:

${groupsHelp(etcdFlagGroups)}
Flag names of etcd 3.4 and 3.5, such as --experimental-corrupt-check-time, also work.

${foreignHelp(foreignFlags)}

Examples:
  kuorum etcd --name m1 --data-dir /tmp/m1 --listen-client-urls http://127.0.0.1:2379 \\
    --advertise-client-urls http://127.0.0.1:2379
  kuorum etcd --config-file /etc/kuorum/etcd.yaml
`;
}
