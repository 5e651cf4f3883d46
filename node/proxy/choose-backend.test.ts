import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { silentLog } from '../../base/log.ts';
import { chooseBackend, removeRules } from './choose-backend.ts';
import { refusedVariable } from './nftables/nft.ts';

/** Syncs twice, and returns the warnings. Without IP families, the backend changes nothing on this machine. */
async function warningsOf(t: Test, options: object, services: object[] = []): Promise<string[]> {
  const warnings: string[] = [];
  const log = { ...silentLog, warn: (_: object, text: string) => warnings.push(text) };
  const backend = chooseBackend({ families: [], podCidrs: [], log, ...options });
  t.teardown(() => backend.stop());
  for (let i = 0; i < 2; i++) await backend.write([], { services, view: {} } as never);
  return warnings;
}

void t.test('the userspace proxy warns once about each restriction that it ignores', async (t) => {
  const mode = 'userspace';
  const spec = { clusterIP: '10.96.0.9', loadBalancerSourceRanges: ['192.0.2.0/24'] };
  t.strictSame(await warningsOf(t, { mode }, [{ spec: { clusterIP: '10.96.0.9' } }]), []);
  t.strictSame(await warningsOf(t, { mode, nodePortAddresses: ['192.0.2.0/24'] }, [{ spec }]), [
    'nodePortAddresses needs nftables or iptables; NodePorts open on all addresses',
    'loadBalancerSourceRanges needs nftables or iptables; all clients can connect',
  ]);
});

/**
 * Replaces nft, iptables and ip by scripts. The `…-save` programs print the error that `failWith` has set, and ip lists
 * one route of a userspace proxy.
 */
function withMockPrograms(t: Test, refused: string) {
  const folder = t.testdir({ error: '', calls: '', routes: '' });
  const save = 'cd "${0%/*}"; echo >>calls; ! grep . error >&2';
  for (const name of ['nft', 'iptables-save', 'ip6tables-save', 'iptables-restore', 'ip6tables-restore'])
    writeFileSync(join(folder, name), `#!/bin/sh\n${name.endsWith('save') ? save : ''}\n`, { mode: 0o755 });
  const ip = 'if [ "$1" = route ]; then echo local 10.96.0.7 scope host; else cat >>"${0%/*}/routes"; fi';
  writeFileSync(join(folder, 'ip'), `#!/bin/sh\n${ip}\n`, { mode: 0o755 });
  const { env } = process;
  process.env = { ...env, PATH: folder, [refusedVariable]: refused };
  t.teardown(() => void (process.env = env));
  const warnings: string[] = [];
  const log = { ...silentLog, warn: (_: object, text: string) => warnings.push(text) };
  const backend = chooseBackend({ families: refused === 'nft' ? ['IPv4'] : [], podCidrs: [], log });
  return {
    warnings,
    write: () => backend.write([], { services: [], view: { podCidrs: [] } } as never),
    failWith: (error: string) => writeFileSync(join(folder, 'error'), error),
    routeChanges: () => readFileSync(join(folder, 'routes'), 'utf8'),
    saves: () => readFileSync(join(folder, 'calls')).length,
  };
}

void t.test('the proxy falls back from iptables only if its first three writes fail', async (t) => {
  for (const recovers of [true, false]) {
    await t.test(recovers ? 'two fail' : 'three fail', async (t) => {
      const { warnings, write, failWith, routeChanges } = withMockPrograms(t, 'nft');
      failWith('no memory');
      for (let i = 0; i < 2; i++) await t.rejects(write(), /no memory/);
      if (recovers) failWith('');
      await write();
      t.equal(warnings.length, recovers ? 0 : 1);
      if (!recovers) t.equal(routeChanges(), '', 'the fallback keeps its own routes');
    });
  }
});

void t.test('the proxy keeps trying to remove old iptables rules while it cannot list them', async (t) => {
  const { warnings, write, failWith, saves } = withMockPrograms(t, '');
  failWith('no memory');
  for (let i = 0; i < 2; i++) await write();
  t.strictSame(warnings, ['could not remove the rules of an earlier proxy']);
  failWith('Failed to initialize nft: Protocol not supported');
  for (let i = 0; i < 2; i++) await write();
  t.equal(saves(), 2 + 2, 'a kernel without iptables has no rules, so the attempts end');
});

const routeRemoval = 'route delete local 10.96.0.7/32 dev lo proto 77\n';

void t.test('removeRules also removes the routes of a killed userspace proxy', async (t) => {
  const { routeChanges } = withMockPrograms(t, '');
  await removeRules(silentLog);
  t.equal(routeChanges(), routeRemoval);
});

void t.test('a proxy with kernel rules removes the routes of a killed userspace proxy, once', async (t) => {
  for (const refused of ['', 'nft']) {
    await t.test(refused === '' ? 'nftables' : 'iptables', async (t) => {
      const { write, routeChanges } = withMockPrograms(t, refused);
      for (let i = 0; i < 2; i++) await write();
      t.equal(routeChanges(), routeRemoval);
    });
  }
});
