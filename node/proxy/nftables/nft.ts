import { isInstalled, nftFromInput } from '../../../base/system/programs.ts';
import { runRulesProgram } from '../../../base/system/run-rules-program.ts';

/** Applies an nft script as one transaction. Rejects with nft's error message. */
export type RunNft = (script: string) => Promise<string>;

const program = 'nft';

/**
 * This environment variable lists the firewall programs that nodes must not use, such as `nft,iptables`. Kuorum lists a
 * program here if the kernel refused its rules in a probe of the machine.
 */
export const refusedVariable = 'KUORUM_REFUSED_RULES';
const refusedHere = (): readonly string[] => process.env[refusedVariable]?.split(',') ?? [];

export const hasNft = (refused = refusedHere()): boolean => isInstalled(program) && !refused.includes(program);
export const hasIptables = (refused = refusedHere()): boolean =>
  isInstalled('iptables-restore') && !refused.includes('iptables');

/**
 * True if the kernel can route connections to Services.
 * Otherwise a userspace proxy forwards them, which is slower, and NetworkPolicies have no effect.
 */
export const hasServiceRules = (refused = refusedHere()): boolean => hasNft(refused) || hasIptables(refused);

/** Runs nft in this process' network namespace. */
export const runNft: RunNft = (script) => runRulesProgram('sh', ['-c', nftFromInput], script, program);
