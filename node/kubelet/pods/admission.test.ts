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
    ['room enough', pod({ cpu: '3' }), [pod({ cpu: '1' })], undefined],
    ['too little', pod({ cpu: '3' }), [pod({ cpu: '2' })], 'OutOfcpu'],
    ['of an extended resource', pod({ 'example.com/known': '2' }), [], 'OutOfexample.com/known'],
    ['an extended resource that only the API server knows of', pod({ 'example.com/other': '2' }), [], undefined],
    ['a port of another address', onPort('10.0.0.1'), [onPort('10.0.0.2'), onPort('10.0.0.1', 'UDP')], undefined],
    ['a port of all addresses', onPort('10.0.0.1'), [onPort('')], 'NodePorts'],
  ];
  for (const [name, wanted, others, reason] of cases) {
    t.equal(admissionFailure(wanted, others, {}, allocatable)?.reason, reason, name);
  }
  t.end();
});
