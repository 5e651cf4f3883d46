import type { Layout, ReplicaPlace } from './layout.ts';
import { socketIn } from '../../../base/net/unix-socket.ts';

/** The ports of a replica's address in the nodes' network. They match those of a kubeadm control plane. */
export const monitoredPorts = {
  'kube-apiserver': 6443,
  'kube-etcd': 2381,
  'kube-controller-manager': 10257,
  'kube-scheduler': 10259,
} as const;

export type MonitoredPart = keyof typeof monitoredPorts;

export const monitoredParts = Object.keys(monitoredPorts) as readonly MonitoredPart[];

/** The unix socket behind one of `monitoredPorts`, on which a replica serves that part's metrics. */
export const monitoringSocket = (
  { runDir }: Pick<Layout, 'runDir'>,
  { name }: ReplicaPlace,
  part: MonitoredPart,
): string => socketIn(runDir, `${name}-${monitoredPorts[part]}`);
