import t from 'tap';
import type { Node, Pod } from '../../api/types/core-v1.ts';
import { canonicalAddress, ClusterAddresses } from './cluster-addresses.ts';

const runtimes = { simulated: 'kuorum-embedded://0.1.0-simulated', real: 'containerd://1.7.2', none: '' };

const node = (name: string, runtime: keyof typeof runtimes, ...podCIDRs: string[]): Node =>
  ({
    metadata: { name },
    spec: { podCIDRs },
    status: { nodeInfo: { containerRuntimeVersion: runtimes[runtime] } },
  }) as unknown as Node;

const pod = (name: string, nodeName: string, podIP: string, more: object = {}, status: object = {}): Pod =>
  ({ metadata: { namespace: 'x', name }, spec: { nodeName, ...more }, status: { podIP, ...status } }) as unknown as Pod;

function cluster(): ClusterAddresses {
  const addresses = new ClusterAddresses('10.244.0.0/16');
  addresses.setNode(node('fake', 'simulated', '10.244.1.0/24', 'fd00:1::/64'));
  addresses.setNode(node('real', 'real', '10.244.2.0/24'));
  addresses.setNode(node('made', 'none'));
  return addresses;
}

void t.test('ClusterAddresses.refusalAt refuses pod addresses at which no real pod can run', (t) => {
  const addresses = cluster();
  const own = ['10.244.9.9', '192.0.2.1'];
  addresses.setPod(pod('web', 'fake', '10.244.1.7'));
  addresses.setPod(pod('odd', 'fake', '172.30.0.1'));
  addresses.setPod(pod('app', 'real', '10.88.0.3'));
  addresses.setPod(pod('kwok', 'made', '10.0.0.1'));
  addresses.setPod(pod('host', 'fake', '192.0.2.1', { hostNetwork: true }));
  addresses.setPod(pod('clash', 'fake', '10.88.0.3'));
  addresses.setPod(pod('done', 'fake', '10.88.0.9', {}, { phase: 'Succeeded' }));
  const cases: [name: string, address: string, refusal: RegExp | undefined][] = [
    ['a simulated pod', '10.244.1.7', /^pod x\/web is simulated: /],
    ['a simulated pod outside its node’s range', '172.30.0.1', /^pod x\/odd is simulated: /],
    ['an address in the pod range of a simulated node', '10.244.1.8', /of node fake, whose pods are simulated$/],
    ['an address in the IPv6 pod range of a simulated node', 'fd00:1::5', /of node fake, whose pods are simulated$/],
    ['an unassigned address in the pod range', '10.244.3.1', /^10\.244\.3\.1 is an address for pods, and no pod/],
    ['a pod whose node reports no container runtime', '10.0.0.1', /^pod x\/kwok is not known to run: /],
    ['an address in the pod range of a real node', '10.244.2.200', undefined],
    ['a real pod', '10.88.0.3', undefined],
    ['the former address of a finished pod', '10.88.0.9', undefined],
    ['an address of this machine that lies in the pod range', '10.244.9.9', undefined],
    ['this machine, whose address a simulated pod shares', '192.0.2.1', undefined],
    ['another machine', '198.51.100.1', undefined],
  ];
  for (const [name, address, refusal] of cases) {
    const found = addresses.refusalAt(address, (each) => own.includes(each));
    if (refusal === undefined) t.equal(found, undefined, name);
    else t.match(found, refusal, name);
  }
  t.end();
});

void t.test('ClusterAddresses tracks pods and nodes', (t) => {
  const addresses = cluster();
  const refusalAt = (address: string): string | undefined => addresses.refusalAt(address, () => false);
  const before = pod('web', 'fake', '172.30.0.1');
  addresses.setPod(before);
  const after = pod('web', 'fake', '172.30.0.2');
  addresses.setPod(after, before);
  t.equal(refusalAt('172.30.0.1'), undefined, 'the old address is free');
  t.match(refusalAt('172.30.0.2'), /simulated/);
  addresses.removePod(after);
  t.equal(refusalAt('172.30.0.2'), undefined);
  addresses.setNode(node('fake', 'real', '10.244.1.0/24'));
  t.equal(refusalAt('10.244.1.8'), undefined, 'the node now has a real runtime');
  addresses.removeNode('fake');
  t.match(refusalAt('10.244.1.8'), /no pod is known to have it/);
  t.end();
});

void t.test('container ids distinguish simulated and real pods on one node', (t) => {
  const addresses = cluster();
  const ids = (containerID: string): object => ({ containerStatuses: [{ name: 'c', containerID }] });
  const simulated = ids('kuorum-embedded://12ab');
  const real = ids('containerd://12ab');
  t.ok(addresses.isSimulated(pod('a', 'gone', '10.0.0.1', {}, simulated)));
  t.notOk(addresses.isSimulated(pod('a', 'gone', '10.0.0.1', {}, real)));
  addresses.setPod(pod('a', 'real', '10.244.2.7', {}, simulated));
  addresses.setPod(pod('b', 'real', '10.244.2.8', {}, real));
  addresses.setPod(
    pod('c', 'real', '10.244.2.9', {}, { initContainerStatuses: [{ containerID: 'kuorum-embedded://1' }] }),
  );
  const refusalAt = (address: string): string | undefined => addresses.refusalAt(address, () => false);
  t.match(refusalAt('10.244.2.7'), /^pod x\/a is simulated/);
  t.equal(refusalAt('10.244.2.8'), undefined);
  t.match(refusalAt('10.244.2.9'), /^pod x\/c is simulated/, 'an init container’s id marks a pod as simulated');
  t.end();
});

void t.test('canonicalAddress gives each address one form, and undefined for names', (t) => {
  t.equal(canonicalAddress('::ffff:10.244.1.7'), '10.244.1.7');
  t.equal(canonicalAddress('::ffff:0af4:107'), '10.244.1.7');
  t.equal(canonicalAddress('FD00:0:0:0::5'), 'fd00::5');
  t.equal(canonicalAddress('fe80::1%eth0'), 'fe80::1');
  t.equal(canonicalAddress('hook.default.svc'), undefined);
  t.end();
});
