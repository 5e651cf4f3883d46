import { portsClash, type HostPort } from '../../../api/pods/host-ports.ts';
import type { FilterPlugin } from '../framework.ts';

export const nodePorts: FilterPlugin<readonly HostPort[]> = {
  name: 'NodePorts',
  wakenBy: ['node-added', 'pod-removed'],
  prepareFilter: ({ hostPorts }) => (hostPorts.length > 0 ? hostPorts : undefined),
  filter(wanted, { pods }) {
    for (const { hostPorts } of pods.values()) {
      if (hostPorts.some((used) => wanted.some((port) => portsClash(port, used)))) {
        return "node(s) didn't have free ports for the requested pod ports";
      }
    }
    return undefined;
  },
};
