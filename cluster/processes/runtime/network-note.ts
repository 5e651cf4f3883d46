import { isInstalled } from '../../../base/system/programs.ts';
import { installCommand } from '../../../base/system/install-command.ts';
import type { MissingFeature } from './machine-advice.ts';

/**
 * Returns the features that real pods lack if this machine has neither nft nor iptables.
 * Running nodes notice within seconds when either tool gets installed.
 */
export function missingNetworkFeature(has = isInstalled): MissingFeature | undefined {
  if (has('nft') || has('iptables')) return undefined;
  const what =
    'pods cannot reach addresses outside of the cluster, NetworkPolicies have no effect and Services are slower, ' +
    'because neither nft nor iptables is installed';
  return { what, next: `Run \`${installCommand('nftables')}\`` };
}

export function networkNote(has = isInstalled): string | undefined {
  const lack = missingNetworkFeature(has);
  return lack && `${lack.what}. ${lack.next}`;
}
