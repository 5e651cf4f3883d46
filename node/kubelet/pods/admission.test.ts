import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import { admissionFailure } from './admission.ts';

const pod = (requests: Record<string, string>): Pod => ({
  metadata: { name: 'p' },
  spec: { containers: [{ name: 'c', resources: { requests } }] },
});
const onPort = (hostIP: string, protocol = 'TCP'): Pod => ({
  spec: { containers: [{ name: 'c', ports: [{ containerPort: 80, hostPort: 80, hostIP, protocol }] }] },
});
const allocatable = { cpu: 4000, pods: 110, 'example.com/known': 1 };

void t.test('admissionFailure respects the node’s resources', (t) => {
  const cases: [name: string, pod: Pod, others: Pod[], reason: string | undefined][] = [
    ['enough CPU', pod({ cpu: '3' }), [pod({ cpu: '1' })], undefined],
    ['not enough CPU', pod({ cpu: '3' }), [pod({ cpu: '2' })], 'OutOfcpu'],
    ['not enough of an extended resource', pod({ 'example.com/known': '2' }), [], 'OutOfexample.com/known'],
    ['an extended resource that the kubelet does not know', pod({ 'example.com/other': '2' }), [], undefined],
    [
      'the same port on another address or protocol',
      onPort('10.0.0.1'),
      [onPort('10.0.0.2'), onPort('10.0.0.1', 'UDP')],
      undefined,
    ],
    ['a port that is in use on all addresses', onPort('10.0.0.1'), [onPort('')], 'NodePorts'],
    [
      'the label of another operating system',
      { metadata: { labels: { 'kubernetes.io/os': 'windows' } } },
      [],
      'PodOSSelectorNodeLabelDoesNotMatch',
    ],
    [
      'a lack of resources is reported before a wrong node',
      { spec: { ...pod({ cpu: '5' }).spec!, nodeSelector: { disk: 'ssd' } } },
      [],
      'OutOfcpu',
    ],
  ];
  for (const [name, wanted, others, reason] of cases) {
    t.equal(admissionFailure(wanted, others, {}, allocatable)?.reason, reason, name);
  }
  t.end();
});
