import t from 'tap';
import type { ContainerPort, Pod } from '../../api/types/core-v1.ts';
import { portId } from './plan-host-ports.ts';
import { onlyHostPorts, planPodPorts } from './plan-pod-ports.ts';

const nodeAddresses = [
  { address: '127.25.43.1', node: ['10.95.0.2'] },
  { address: '127.25.43.2', node: ['10.95.0.3'] },
];
const pod = (name: string, hostIP: string, port: Partial<ContainerPort>, ready = 'True'): Pod =>
  onlyHostPorts({
    metadata: { name, namespace: 'shop' },
    spec: { containers: [{ name: 'c', ports: [{ containerPort: 1 }, { containerPort: 80, ...port }] }] },
    status: { hostIP, conditions: [{ type: 'Ready', status: ready }] },
  });
const web = { hostPort: 8080 };

const cases: Readonly<Record<string, readonly [Pod[], string[]]>> = {
  'each node’s address routes to that node’s pod, and localhost to the first pod': [
    [pod('b', '10.95.0.3', web), pod('a', '10.95.0.2', web)],
    ['localhost:8080 10.95.0.2', '127.25.43.1:8080 10.95.0.2', '127.25.43.2:8080 10.95.0.3'],
  ],
  'localhost prefers a pod that is ready': [
    [pod('a', '10.95.0.2', web, 'False'), pod('b', '10.95.0.3', web)],
    ['localhost:8080 10.95.0.3', '127.25.43.2:8080 10.95.0.3', '127.25.43.1:8080 10.95.0.2'],
  ],
  'a UDP port whose hostIP is the node’s own address is opened': [
    [pod('a', '10.95.0.2', { ...web, protocol: 'UDP', hostIP: '10.95.0.2' })],
    ['localhost:8080/udp 10.95.0.2', '127.25.43.1:8080/udp 10.95.0.2'],
  ],
  'a host port is not opened if its hostIP is loopback, or its node is simulated': [
    [pod('a', '10.95.0.2', { ...web, hostIP: '127.0.0.1' }), pod('b', '127.0.0.1', web)],
    [],
  ],
};
for (const [name, [pods, wanted]] of Object.entries(cases)) {
  void t.test(`planPodPorts: ${name}`, (t) => {
    const { atLocalhost, atNodes } = planPodPorts(pods, nodeAddresses);
    const found = [...atLocalhost, ...atNodes].map(
      (each) => `${each.address ?? 'localhost'}:${portId(each)} ${each.to.host}`,
    );
    t.strictSame(found, wanted);
    t.end();
  });
}

void t.test('planPodPorts returns a warning for a host port that could not be opened', (t) => {
  const { warnings } = planPodPorts([pod('a', '10.95.0.2', { hostPort: 80 })], nodeAddresses, { 80: 'EACCES' });
  t.strictSame(
    warnings.map(({ message }) => message),
    ['hostPort 80 does not answer at 127.0.0.1: this machine lets only root open the port'],
  );
  t.end();
});
