import t from 'tap';
import { volumesGroupOf, type Machine } from '../state/config/machine-table.ts';
import { isTiedTo } from './claims-on.ts';

void t.test('a volume is tied to the machine whose disk or nodes its affinity names', async (t) => {
  const machines = [
    { name: 'a', key: 'AAAAAAAA', isFirst: true, nodes: [1] },
    { name: 'b', key: 'BBBBBBBB', isFirst: false, nodes: [2, 3] },
    { name: 'b', key: 'CCCCCCCC', isFirst: false, nodes: [4] },
  ] as unknown as Machine[];
  const indexOf = (key: string, ...values: string[]): number => {
    const nodeSelectorTerms = [{ matchExpressions: [{ key, operator: 'In', values }] }];
    return machines.findIndex((machine) =>
      isTiedTo(machine, { spec: { nodeAffinity: { required: { nodeSelectorTerms } } } }),
    );
  };
  t.equal(indexOf('kuorum.dev/shared-volumes', 'true'), 0);
  t.equal(indexOf('kuorum.dev/shared-volumes', volumesGroupOf(machines[2]!)!), 2);
  t.equal(indexOf('kubernetes.io/hostname', 'node-2', 'node-3'), 1);
  t.equal(indexOf('kubernetes.io/hostname', 'node-1', 'node-3'), -1);
  t.equal(indexOf('zone', 'node-1'), -1);
});
