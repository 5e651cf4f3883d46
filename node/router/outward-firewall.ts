import type { IpFamily } from '../../base/net/ip-block.ts';
import { isInstalled, nftFromInput } from '../../base/system/programs.ts';
import { runRulesProgram } from '../../base/system/run-rules-program.ts';
import { iptablesRules, nftRules, routesToListener } from './outward-encoding.ts';

const succeeds = (program: string, args: readonly string[]): Promise<boolean> =>
  runRulesProgram(program, args).then(
    () => true,
    () => false,
  );

const programs = {
  IPv4: { iptables: 'iptables', ipOption: '-4', unusedAddress: '192.0.2.1' },
  IPv6: { iptables: 'ip6tables', ipOption: '-6', unusedAddress: '2001:db8::1' },
} as const;

function hasRoutes(family: IpFamily): Promise<boolean> {
  const { ipOption, unusedAddress } = programs[family];
  // our routes deliver all external addresses locally, so testing one unused address shows if they are installed
  return succeeds('sh', ['-c', `ip ${ipOption} route get ${unusedAddress} ipproto 6 | grep -q "^local"`]);
}

async function setRules(family: IpFamily, inside: readonly string[]): Promise<void> {
  const { iptables } = programs[family];
  try {
    if (!isInstalled('nft')) throw new Error('neither nft nor iptables is installed');
    await runRulesProgram('sh', ['-c', nftFromInput], nftRules(family, inside), 'nft');
  } catch (error) {
    if (!isInstalled(iptables)) throw error;
    if (await succeeds(iptables, ['-w', '-t', 'nat', '-S', 'KUORUM-OUTWARD'])) return;
    await runRulesProgram(`${iptables}-restore`, ['-w', '--noflush'], iptablesRules(family, inside));
  }
}

/**
 * Redirects the outbound TCP connections of this network namespace to the listeners of `outward-relay.ts`. Connections
 * to the CIDRs in `inside` are exempt. On failure, the error names the missing program or kernel feature.
 */
export async function redirectOutward(family: IpFamily, inside: readonly string[]): Promise<void> {
  await setRules(family, inside);
  if (await hasRoutes(family)) return;
  if (!isInstalled('ip')) throw new Error('ip (iproute2) is not installed');
  await runRulesProgram('ip', [programs[family].ipOption, '-batch', '-'], routesToListener(inside).join('\n'));
}
