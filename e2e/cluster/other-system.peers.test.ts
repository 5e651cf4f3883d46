import t from 'tap';
import { onOtherSystem, otherSystemSkipReason } from '../systems/other-system.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(3_000_000); // only catches a hang; busy machines are slow

const cases: Readonly<Record<string, { differences: string[]; needs?: string; says?: RegExp }>> = {
  'only runc may create namespaces': { differences: ['apparmor', 'docker', 'without=crun'], needs: 'runc' },
  'only crun may create namespaces': { differences: ['apparmor', 'without=runc'], needs: 'crun' },
  'there is no uidmap': { differences: ['apparmor', 'without=newuidmap'], says: /newuidmap is not installed\. Run / },
  'the kernel refuses nft': { differences: ['refusing=nft'], needs: 'iptables', says: /Services use iptables/ },
  'the kernel refuses both nft and iptables': {
    differences: ['refusing=nft', 'refusing=iptables-restore'],
    needs: 'iptables',
    says: /NetworkPolicies have no effect/,
  },
};
for (const [name, { differences, needs = 'nft', says = /Ready/ }] of Object.entries(cases)) {
  void t.test(`real containers run if ${name}`, { skip: otherSystemSkipReason(needs) }, async (t) => {
    const { isRight, output } = await onOtherSystem(differences);
    t.ok(isRight, 'all steps pass', { output });
    t.match(output, says);
  });
}

void t.test(
  'read-only mounts stay read-only with runc 1.4',
  { skip: otherSystemSkipReason() || skipUnlessInstalled('runc-1.4') },
  async (t) => {
    const { isRight, output } = await onOtherSystem(['without=crun', `program=runc:${findPeer('runc-1.4')}`]);
    t.ok(isRight, 'all steps pass', { output });
  },
);
