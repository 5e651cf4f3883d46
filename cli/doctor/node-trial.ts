import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { IpFamily } from '../../base/net/ip-block.ts';
import { silentLog } from '../../base/log.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import { trialVariable, type RefusedRules, type TrialReport } from '../../node/namespaces/try-in-node.ts';
import { IptablesServices } from '../../node/proxy/iptables/iptables-services.ts';
import { KernelServices, type ServiceBackend } from '../../node/proxy/kernel-services.ts';
import { hasIptables, hasNft, runNft } from '../../node/proxy/nftables/nft.ts';
import { isInitialUserNamespace, ownIds } from '../../base/system/id-ranges.ts';
import { Cgroups } from '../../node/runtime/oci/cgroups.ts';
import { findOciRuntime } from '../../node/runtime/oci/find-oci-runtime.ts';
import { makeRoot } from '../../node/runtime/oci/root-file-system.ts';

const errorOf = (step: Promise<unknown>): Promise<string | undefined> => step.then(() => undefined, messageOf);

/**
 * Tries an overlay mount. `mount` limits the total length of the layers' paths, so the names here are as long as those
 * in the image store.
 */
async function mountLayers(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'layers-'));
  const layers = ['1', '2', '3', '4', '5', '6'].map((digit) => join(folder, digit.repeat(64)));
  for (const layer of layers) {
    mkdirSync(layer);
    writeFileSync(join(layer, 'file'), '');
  }
  await makeRoot(folder, layers, { onCopy: () => {} });
}

const podRanges = { IPv4: '10.244.0.0/16', IPv6: 'fd00:10:244::/56' } as const;

/** Loads the firewall rules of a Service proxy that has no Services. Tries each installed program until one works. */
async function loadRules(families: readonly IpFamily[]): Promise<RefusedRules[]> {
  const podCidrs = families.map((family) => podRanges[family]);
  const options = { families, podCidrs, log: silentLog };
  const view = { nodeName: 'trial', zone: '', isSimulated: () => false, podCidrs };
  const noServices = { services: [], service: () => undefined, slicesOf: () => [], view };
  const backends: readonly (readonly [RefusedRules['program'], boolean, ServiceBackend])[] = [
    ['nft', hasNft(), new KernelServices({ ...options, run: runNft })],
    ['iptables', hasIptables(), new IptablesServices(options)],
  ];
  const refused: RefusedRules[] = [];
  for (const [program, , backend] of backends.filter(([, isInstalled]) => isInstalled)) {
    const error = await errorOf(backend.write([], noServices));
    if (error === undefined) break;
    refused.push({ program, reason: error.split('\n')[0] ?? '' });
  }
  return refused;
}

/**
 * Uses the code of the kubelet and the Service proxy to try the operations that pods need. It leaves mounts and
 * firewall rules behind, so it runs in a temporary node.
 */
export async function runNodeTrial(families: readonly IpFamily[]): Promise<TrialReport> {
  if (process.env[trialVariable] === undefined)
    throw new UserError('this command changes the firewall, so only `kuorum doctor` may run it, inside a trial node');
  const { uids } = await ownIds();
  const [layersError, refusedRules, container] = await Promise.all([
    errorOf(mountLayers()),
    loadRules(families),
    findOciRuntime().then(
      ({ name, version }) => ({ runtime: `${name} ${version}` }),
      (error: unknown) => ({ containerError: messageOf(error) }),
    ),
  ]);
  const { missing } = (await Cgroups.ofMachine()).heldLimits({ cpu: { quota: 1 }, memory: { limit: 1 } });
  return {
    layersError,
    ...container,
    refusedRules,
    unlimited: missing,
    hasUsers: uids.length > 1 || isInitialUserNamespace(uids),
  };
}
