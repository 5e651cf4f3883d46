import t from 'tap';
import type { Container, Pod, PodSpec } from '../../../api/types/core-v1.ts';
import { containerConfigOf, type ContainerConfigInput } from './container-config.ts';
import { sandboxConfigOf } from './sandbox-config.ts';
import { UserNamespaces } from './user-namespaces.ts';

const podWith = (spec: Partial<PodSpec>): Pod => ({
  metadata: { name: 'p', namespace: 'ns', uid: 'u' },
  spec: { containers: [], ...spec },
});
const sandboxOf = (pod: Pod) =>
  sandboxConfigOf({ pod, attempt: 0, logDirectory: '/l', dnsConfig: {}, clusterDomain: 'cluster.local' });
const input = (pod: Pod, container: Container): ContainerConfigInput => ({
  pod,
  container,
  attempt: 0,
  imageRef: 'i',
  environment: new Map(),
  hostPaths: ['/v'],
  extraMounts: [{ containerPath: '/etc/hosts', hostPath: '/h' }],
  machineMemory: 1,
  round: 0,
  handler: { recursiveReadOnlyMounts: false, userNamespaces: true },
});

void t.test(
  'the runtime gets AppArmor, SELinux and the supplemental groups policy, and container settings override the pod’s',
  (t) => {
    const pod = podWith({
      securityContext: {
        appArmorProfile: { type: 'RuntimeDefault' },
        seLinuxOptions: { level: 's0:c1' },
        supplementalGroupsPolicy: 'Strict',
      },
    });
    const own = { appArmorProfile: { type: 'Localhost', localhostProfile: 'mine' }, seLinuxOptions: { type: 'x' } };
    t.hasStrict(sandboxOf(pod).linux?.securityContext, {
      selinuxOptions: { level: 's0:c1' },
      supplementalGroupsPolicy: 1,
    });
    t.hasStrict(containerConfigOf(input(pod, { name: 'a' })).linux?.securityContext, {
      apparmor: { profileType: 0 },
      selinuxOptions: { level: 's0:c1' },
      supplementalGroupsPolicy: 1,
    });
    t.hasStrict(containerConfigOf(input(pod, { name: 'a', securityContext: own })).linux?.securityContext, {
      apparmor: { profileType: 2, localhostRef: 'mine' },
      selinuxOptions: { type: 'x' },
    });
    t.end();
  },
);

const skip = process.platform !== 'linux' && 'needs Linux';

void t.test('all mounts of a pod in a user namespace get the ID mappings of that namespace', { skip }, async (t) => {
  const userNamespace = new UserNamespaces('/nowhere', 0);
  await t.rejects(userNamespace.of('u'), { message: /empty slot/ });
  const mapping = { hostId: 65_536, containerId: 0, length: 65_536 };
  const mapped = { mode: 0, uids: [mapping], gids: [mapping] };
  const container = { name: 'a', volumeMounts: [{ name: 'v', mountPath: '/v' }] };
  const config = containerConfigOf({ ...input(podWith({}), container), userNamespace: mapped });
  t.strictSame(config.linux?.securityContext?.namespaceOptions?.usernsOptions, mapped);
  t.strictSame(
    config.mounts?.map(({ uidMappings }) => uidMappings),
    [[mapping], [mapping]],
  );
});

void t.test('recursiveReadOnly needs the runtime’s support: without it, IfPossible is off and Enabled fails', (t) => {
  const configOf = (recursiveReadOnly: string, recursiveReadOnlyMounts: boolean) => {
    const mount = { name: 'v', mountPath: '/v', readOnly: true, recursiveReadOnly };
    const handler = { recursiveReadOnlyMounts, userNamespaces: false };
    return containerConfigOf({ ...input(podWith({}), { name: 'a', volumeMounts: [mount] }), handler }).mounts?.[0];
  };
  t.equal(configOf('Enabled', true)?.recursiveReadOnly, true);
  t.equal(configOf('IfPossible', true)?.recursiveReadOnly, true);
  t.equal(configOf('IfPossible', false)?.recursiveReadOnly, false);
  t.equal(configOf('Disabled', true)?.recursiveReadOnly, false);
  t.throws(() => configOf('Enabled', false), { message: /volume "v" requested recursive read-only mode/ });
  t.end();
});

void t.test('setHostnameAsFQDN sets the FQDN, or refuses one that is too long for the kernel', (t) => {
  const named = (subdomain: string, hostname = 'web') => podWith({ setHostnameAsFQDN: true, subdomain, hostname });
  t.equal(sandboxOf(named('front')).hostname, 'web.front.ns.svc.cluster.local');
  t.equal(sandboxOf(named('')).hostname, 'web', 'there is no FQDN without a subdomain');
  t.throws(() => sandboxOf(named('front', 'w'.repeat(50))), { message: /is too long \(64 characters is the max, 77/ });
  t.end();
});

void t.test('the GIDs of persistent volumes are added to supplementalGroups without duplicates', (t) => {
  const pod = podWith({ securityContext: { supplementalGroups: [7], fsGroup: 8 } });
  const { linux } = containerConfigOf({ ...input(pod, { name: 'a' }), volumeGroups: [7, 9] });
  t.strictSame(linux?.securityContext?.supplementalGroups, [7, 8, 9]);
  t.end();
});

void t.test('killsWholeContainer sets memory.oom.group, so that an OOM kill ends all processes', (t) => {
  const unifiedOf = (killsWholeContainer: boolean) =>
    containerConfigOf({ ...input(podWith({}), { name: 'c' }), killsWholeContainer }).linux?.resources?.unified;
  t.strictSame([unifiedOf(true), unifiedOf(false)], [{ 'memory.oom.group': '1' }, undefined]);
  t.end();
});
