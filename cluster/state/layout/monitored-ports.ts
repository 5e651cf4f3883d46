import type { Layout, ReplicaPlace } from './layout.ts';
import { socketIn } from '../../../base/net/unix-socket.ts';

/** The ports at which pods can scrape a replica's metrics. They match those of a kubeadm control plane. */
export const monitoredPorts = {
  'kube-apiserver': 6443,
  'kube-etcd': 2381,
  'kube-controller-manager': 10257,
  'kube-scheduler': 10259,
} as const;

export type MonitoredPart = keyof typeof monitoredPorts;

export const monitoredParts = Object.keys(monitoredPorts) as readonly MonitoredPart[];

/** The unix socket on which a replica serves the metrics of `part`. The port in `monitoredPorts` forwards to it. */
export const monitoringSocket = (
  { runDir }: Pick<Layout, 'runDir'>,
  { name }: ReplicaPlace,
  part: MonitoredPart,
): string => socketIn(runDir, `${name}-${monitoredPorts[part]}`);
