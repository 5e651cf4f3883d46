import t from 'tap';
import type { PodSpec } from '../../../api/types/core-v1.ts';
import { securityFailure, type SecuritySupport } from './security-admission.ts';

const none: SecuritySupport = {
  features: { supplementalGroupsPolicy: false },
  hasAppArmor: false,
  allowedUnsafeSysctls: ['kernel.msg*'],
};
const containers = [{ name: 'c' }];
const sysctl = (name: string, more: Partial<PodSpec> = {}): Partial<PodSpec> => ({
  securityContext: { sysctls: [{ name, value: '1' }] },
  ...more,
});
const appArmor = (type: string) => ({ appArmorProfile: { type } });

void t.test('securityFailure refuses settings that the node cannot enforce, with Kubernetes’ message', async (t) => {
  const refused: [name: string, spec: Partial<PodSpec>, reason: string, message: string][] = [
    ['an unsafe sysctl', sysctl('net.core.somaxconn'), 'SysctlForbidden', '"net.core.somaxconn" not allowlisted'],
    [
      'a network sysctl with hostNetwork',
      sysctl('net.ipv4.tcp_syncookies', { hostNetwork: true }),
      'SysctlForbidden',
      '"net.ipv4.tcp_syncookies" not allowed with host net enabled',
    ],
    [
      'an IPC sysctl with hostIPC',
      sysctl('kernel/msgmax', { hostIPC: true }),
      'SysctlForbidden',
      '"kernel/msgmax" not allowed with host ipc enabled',
    ],
    ['AppArmor of the pod', { securityContext: appArmor('RuntimeDefault') }, 'AppArmor', 'not enabled on the host'],
    [
      'AppArmor of an init container',
      { initContainers: [{ name: 'i', securityContext: appArmor('Localhost') }] },
      'AppArmor',
      'not enabled on the host',
    ],
    [
      'AppArmor of an ephemeral container',
      { ephemeralContainers: [{ name: 'e', securityContext: appArmor('Localhost') }] },
      'AppArmor',
      'not enabled on the host',
    ],
    [
      'supplementalGroupsPolicy Strict',
      { securityContext: { supplementalGroupsPolicy: 'Strict' } },
      'SupplementalGroupsPolicyNotSupported',
      'not supported in this node',
    ],
  ];
  for (const [name, spec, reason, message] of refused) {
    const failure = securityFailure({ spec: { containers, ...spec } }, none);
    t.equal(failure?.reason, reason, name);
    t.equal(failure?.message.endsWith(message), true, `${failure?.message}`);
  }
});

void t.test('securityFailure accepts settings that the node can enforce', async (t) => {
  const admitted: [name: string, spec: Partial<PodSpec>, support?: Partial<SecuritySupport>][] = [
    ['no security settings', {}],
    ['safe sysctls', sysctl('kernel.shm_rmid_forced')],
    ['a sysctl that is safe since 1.37', sysctl('net.ipv4.tcp_notsent_lowat')],
    ['unsafe sysctls that the node allows', sysctl('kernel.msgmax')],
    ['an Unconfined AppArmor profile', { securityContext: appArmor('Unconfined') }],
    [
      'an AppArmor profile on a host with AppArmor',
      { securityContext: appArmor('RuntimeDefault') },
      { hasAppArmor: true },
    ],
    [
      'supplementalGroupsPolicy Strict with a runtime that supports it',
      { securityContext: { supplementalGroupsPolicy: 'Strict' } },
      { features: { supplementalGroupsPolicy: true } },
    ],
  ];
  for (const [name, spec, support] of admitted) {
    t.equal(securityFailure({ spec: { containers, ...spec } }, { ...none, ...support }), undefined, name);
  }
});
