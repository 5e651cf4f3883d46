/** Builds machine tables and status reports from a short notation, for tests of pure decision functions. */
import type { MachineTable } from '../../state/config/machine-table.ts';
import { parseClusterConfig } from '../../state/config/cluster-config.ts';
import { type Layout, layoutOf } from '../../state/layout/layout.ts';
import type { RemoteResult } from '../../link/remote-result.ts';
import type { ReplicaStatus } from '../status/cluster-status.ts';
import type { MachineReport, Reports } from '../status/machine-report.ts';

/** Parses a text such as `AAA b -w`: machine a has 3 voters, b a learner, and w no replica. Each has one node. */
export function tableOf(text: string): MachineTable {
  let number = 0;
  const machines = text.split(' ').map((word, i) => ({
    name: word.at(-1)!.toLowerCase(),
    key: word.at(-1)!.toLowerCase(),
    replicas: word.startsWith('-') ? [] : word.split('').map(() => ++number),
    nodes: [i + 1],
    isLearner: /^[a-z]/.test(word),
    isFirst: i === 0,
  }));
  return { id: 'id', version: 1, machines, removed: [] };
}

/** Returns the layout of machine `own` in `tableOf(text)`, with the default settings. */
export const layoutOn = (own: string, text: string, dataDir = '/nonexistent'): Layout =>
  layoutOf({ ...parseClusterConfig('', dataDir), dataDir, machines: { ...tableOf(text), own } });

const replicaStates: Readonly<Record<string, Partial<ReplicaStatus>>> = {
  serves: { role: 'follower', apiReady: true, appliedIndex: 10 },
  waits: { role: 'follower', appliedIndex: 10 },
  leads: { role: 'leader', appliedIndex: 10 },
  learns: { role: 'follower', isLearner: true, apiReady: true, appliedIndex: 10 },
  stopped: {},
  damaged: { damage: { cause: 'its data was lost', repair: null } },
};

/** `text` lists the machines' states, as in `a:serves b:stopped c:refused`. Unlisted machines give no answer. */
export function reportsOf({ machines }: MachineTable, text: string): Reports {
  const states = new Map(text.split(' ').map((word) => word.split(':') as [string, string]));
  const askedOf = (name: string, numbers: readonly number[]): RemoteResult<MachineReport> => {
    const state = states.get(name);
    if (state === undefined) return { state: 'no answer', why: 'timeout' };
    if (state === 'refused' || state === 'unasked')
      return { state: state === 'refused' ? state : 'not asked', why: state };
    const replica = { role: null, apiReady: false, appliedIndex: null, damage: null, ...replicaStates[state] };
    return { state: 'answered', answer: { replicas: numbers.map(() => replica as ReplicaStatus), nodes: [] } };
  };
  return new Map(machines.map(({ key, name, replicas }) => [key, askedOf(name, replicas)]));
}
