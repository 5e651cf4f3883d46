import t from 'tap';
import type { ContainerPort, PodSpec } from '../types/core-v1.ts';
import { podWarnings } from './pod-warnings.ts';

const filesAt = (...paths: string[]): string[] => {
  const items = paths.map((path) => ({ key: 'k', path }));
  const spec = { containers: [], volumes: [{ name: 'v', configMap: { name: 'm', items } }] } as unknown as PodSpec;
  return podWarnings(undefined, spec, '').map((text) => text.replace(/^.*overlapping paths: /, ''));
};

const portsOf = (...ports: ContainerPort[]): string[] =>
  podWarnings(undefined, { containers: [{ name: 'c', ports }] }, '').map((text) =>
    text.replaceAll('spec.containers[0].ports', '').replace(' port definition', ''),
  );

void t.test('overlapping paths in a volume are reported in the order of its items', (t) => {
  t.strictSame(filesAt('a/b', 'a.b', 'c', 'a//', 'a/b/c', 'c'), [
    '"a" with "a/b"',
    '"a/b/c" with "a/b"',
    '"a/b/c" with "a"',
    '"c" with "c"',
  ]);
  t.equal(filesAt(...Array<string>(100).fill('a')).length, 256);
  t.end();
});

void t.test('conflicting ports are reported in the order of the ports', (t) => {
  const at = (hostPort?: number, hostIP?: string): ContainerPort => ({
    containerPort: 80,
    ...(hostPort && { hostPort }),
    ...(hostIP && { hostIP }),
  });
  t.strictSame(portsOf(at(1, 'x'), at(1, 'y'), at(2), at(1), at(1, 'y'), at()), [
    '[3]: dangerously ambiguous with [0]',
    '[3]: dangerously ambiguous with [1]',
    '[4]: duplicate with [1]',
    '[4]: dangerously ambiguous with [3]',
    ...[0, 1, 2, 3, 4].map((i) => `[5]: overlapping with [${i}]`),
  ]);
  t.equal(portsOf(...Array.from({ length: 100 }, () => at())).length, 256);
  t.end();
});

void t.test('an unknown or invalid setting in kuorum.dev/simulate causes a warning', (t) => {
  const key = 'kuorum.dev/simulate';
  const warningsOf = (text: string) => podWarnings({ annotations: { [key]: text } }, { containers: [] }, '');
  const valid =
    'exit=1 after=2s term=ignore stop-after=3s start=fail pull=fail ready=false started=true live=false cpu=1m..9m memory=64Mi every=10m';
  t.strictSame(['', 'true', valid].flatMap(warningsOf), []);
  for (const setting of valid.split(' ')) {
    t.strictSame(warningsOf(`x${setting}`), [`metadata.annotations[${key}]: unknown setting "x${setting}"`]);
    t.strictSame(warningsOf(`${setting}x`), [`metadata.annotations[${key}]: invalid value in "${setting}x"`]);
  }
  t.end();
});

void t.test("a container's annotation gets the same warnings, and one for pull=fail", (t) => {
  const key = 'kuorum.dev/simulate.web';
  const warningsOf = (text: string) => podWarnings({ annotations: { [key]: text } }, { containers: [] }, '');
  t.strictSame(warningsOf('exit=1'), []);
  t.strictSame(warningsOf('exit=x'), [`metadata.annotations[${key}]: invalid value in "exit=x"`]);
  t.strictSame(warningsOf('exit=1 pull=fail'), [
    `metadata.annotations[${key}]: most nodes ignore pull=fail for one container; set it in kuorum.dev/simulate`,
  ]);
  t.end();
});

void t.test('a hostIP without a hostPort causes a warning', (t) => {
  t.strictSame(portsOf({ containerPort: 80, protocol: 'TCP', hostIP: '127.0.0.1' }), [
    '[0]: hostIP set without hostPort: {Name: HostPort:0 ContainerPort:80 Protocol:TCP HostIP:127.0.0.1}',
  ]);
  t.end();
});

void t.test('an AppArmor annotation that repeats the profile of its pod template causes no warning', (t) => {
  const spec: PodSpec = { containers: [{ name: 'c' }], securityContext: { appArmorProfile: { type: 'Unconfined' } } };
  const key = 'container.apparmor.security.beta.kubernetes.io/c';
  const count = (value: string): number => podWarnings({ annotations: { [key]: value } }, spec, 'spec.template').length;
  t.strictSame(['unconfined', 'runtime/default'].map(count), [0, 1]);
  t.end();
});
