import type { Cluster } from '../../cluster/cluster.ts';
import { NodeNetwork } from '../cluster/node-network.ts';
import type { FaultName } from '../scenario/fault-kinds.ts';

/** A fault that loses no data, and that works in any running cluster. */
export interface HarmlessFault {
  /** what happens, before the name of a component */
  readonly verb: string;
  begin(cluster: Cluster, name: string): Promise<unknown>;
  /** resolves when the component works again */
  end(cluster: Cluster, name: string): Promise<unknown>;
}

const start: HarmlessFault['end'] = (cluster, name) => cluster.startComponent(name);
const kill: HarmlessFault = { verb: 'kill', begin: (cluster, name) => cluster.kill(name), end: start };
const pause: HarmlessFault = {
  verb: 'pause',
  begin: (cluster, name) => cluster.pause(name),
  end: (cluster, name) => cluster.resume(name),
};

/** A simulated node has no network. To the cluster, it looks the same if it is paused. */
const hasNetwork = ({ layout }: Cluster, name: string): boolean => new NodeNetwork(layout, name).exists;

export const harmlessFaults: Readonly<Partial<Record<FaultName, HarmlessFault>>> = {
  kill,
  pause,
  'restart-all': kill,
  stop: { verb: 'stop', begin: (cluster, name) => cluster.stop([name]), end: start },
  partition: {
    verb: 'cut off',
    begin: async (cluster, name) => cluster.cutOff(name),
    end: async (cluster, name) => cluster.connect(name),
  },
  'node-power-cut': { ...kill, verb: 'cut the power of' },
  'node-pause': pause,
  'kubelet-kill': { verb: 'kill the kubelet of', begin: (cluster, name) => cluster.kill(name, true), end: start },
  'node-cut': {
    verb: 'cut off',
    begin: (cluster, name) =>
      hasNetwork(cluster, name) ? new NodeNetwork(cluster.layout, name).cut() : cluster.pause(name),
    end: (cluster, name) =>
      hasNetwork(cluster, name) ? new NodeNetwork(cluster.layout, name).join() : cluster.resume(name),
  },
};
