import { foreignHelp, groupsHelp } from '../flags/foreign-flag.ts';
import { apiserverFlagGroups } from './apiserver-flags.ts';
import { foreignFlags } from './foreign-flags.ts';

/** `kuorum apiserver --help` */
export function apiserverHelp(): string {
  return `Usage: kuorum apiserver [flags]

Run a Kubernetes API server on any etcd v3 store. The flags are those of kube-apiserver.

Options:
  --help, -h
      print this help and exit
  --version
      print the version and exit

${groupsHelp(apiserverFlagGroups)}
${foreignHelp(foreignFlags)}

Examples:
  kuorum apiserver --etcd-servers=http://127.0.0.1:2379 --secure-port=6443 --tls-cert-file=api.crt \\
    --tls-private-key-file=api.key --client-ca-file=ca.crt --service-account-signing-key-file=sa.key \\
    --service-account-key-file=sa.pub
`;
}
