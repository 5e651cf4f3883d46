import t from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import { movesOf } from './pod-moves.ts';

const podOf = (name: string, nodeName: string, kind = 'ReplicaSet', tolerationSeconds = 5): Pod => ({
  metadata: { name, uid: name, ownerReferences: [{ apiVersion: '', kind, name: '', uid: kind, controller: true }] },
  spec: { nodeName, containers: [], tolerations: [{ operator: 'Exists', effect: 'NoExecute', tolerationSeconds }] },
  status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
});
const web = podOf('a', 'node-1');
const other = podOf('b', 'node-2');
const patient = podOf('a', 'node-1', 'ReplicaSet', 300);
const daemon = podOf('d', 'node-1', 'DaemonSet');
const notReady = (pod: Pod): Pod => ({ ...pod, status: { phase: 'Running' } });
const stays = 'a could not move from node-1:';

const cases: readonly (readonly [before: Pod[], now: Pod[], isPending: boolean, text: string])[] = [
  [[web, other], [other, podOf('c', 'node-2')], false, '1 pod moved from node-1'],
  [[web, other], [other], true, `${stays} no replacement became ready on another node`],
  [[notReady(web)], [], true, `${stays} no replacement became ready on another node`],
  [[notReady(web)], [notReady(other)], false, '1 pod moved from node-1'],
  [[web], [notReady(other)], true, `${stays} no replacement became ready on another node`],
  [
    [podOf('c', 'node-1'), web],
    [other],
    true,
    `1 pod moved from node-1; ${stays} no replacement became ready on another node`,
  ],
  [[web], [web], true, `${stays} the fault ended before the eviction, which takes about 20 s`],
  [[patient], [patient], false, `${stays} the toleration of an unreachable node lasts 300 s (tolerationSeconds)`],
  [
    [podOf('a', 'node-1', 'StatefulSet')],
    [],
    false,
    `${stays} a StatefulSet does not replace the pods of an unreachable node`,
  ],
  [[daemon, other], [daemon, other], false, 'node-1 had no pod that could move'],
];

void t.test('movesOf reports which pods have left a node, and why others have not', async (t) => {
  for (const [before, now, isPending, text] of cases)
    t.strictSame(movesOf('node-1', before, now, 15_000), { isPending, text }, text);
});
