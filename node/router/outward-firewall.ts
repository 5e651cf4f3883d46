import type { IpFamily } from '../../base/net/ip-block.ts';
import { isInstalled, nftFromInput, searchPath } from '../../base/system/programs.ts';
import { spawn } from '../../base/system/spawn.ts';
import { iptablesRules, nftRules, routesToListener } from './outward-encoding.ts';

interface Ended {
  readonly code: number | null;
  readonly error: string;
}

/** Runs a program. Resolves with undefined if the program is not installed. */
function run(program: string, args: readonly string[], input: string): Promise<Ended | undefined> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      env: { ...process.env, PATH: searchPath() },
      stdio: ['pipe', 'ignore', 'pipe'],
    });
    let error = '';
    child.stderr.on('data', (chunk: Buffer) => (error += chunk.toString()));
    child.stdin.on('error', () => {}); // the program ended before it had read everything
    child.once('error', (cause: NodeJS.ErrnoException) => {
      if (cause.code === 'ENOENT') resolve(undefined);
      else reject(cause);
    });
    child.once('close', (code) => resolve({ code, error: error.trim() }));
    child.stdin.end(input);
  });
}

async function must(program: string, args: readonly string[], input: string): Promise<boolean> {
  const ended = await run(program, args, input);
  if (ended === undefined) return false;
  if (ended.code !== 0) throw new Error(`${program} failed: ${ended.error.split('\n')[0] ?? ''}`);
  return true;
}

const programs = {
  IPv4: { iptables: 'iptables', ipOption: '-4', unusedAddress: '192.0.2.1' },
  IPv6: { iptables: 'ip6tables', ipOption: '-6', unusedAddress: '2001:db8::1' },
} as const;

async function hasRoutes(family: IpFamily): Promise<boolean> {
  const { ipOption, unusedAddress } = programs[family];
  // our routes deliver all external addresses locally, so testing one unused address shows if they are installed
  const ended = await run('sh', ['-c', `ip ${ipOption} route get ${unusedAddress} ipproto 6 | grep -q "^local"`], '');
  return ended?.code === 0;
}

async function setIptables(family: IpFamily, inside: readonly string[]): Promise<boolean> {
  const { iptables } = programs[family];
  const present = await run(iptables, ['-w', '-t', 'nat', '-S', 'KUORUM-OUTWARD'], '');
  if (present?.code === 0) return true;
  return present !== undefined && must(`${iptables}-restore`, ['-w', '--noflush'], iptablesRules(family, inside));
}

/**
 * Redirects the outbound TCP connections of this network namespace to the listeners of `outward-relay.ts`. Connections
 * to the CIDRs in `inside` are exempt. On failure, the error names the missing program or kernel feature.
 */
export async function redirectOutward(family: IpFamily, inside: readonly string[]): Promise<void> {
  const byNft = isInstalled('nft') ? await run('sh', ['-c', nftFromInput], nftRules(family, inside)) : undefined;
  if (byNft?.code !== 0 && !(await setIptables(family, inside))) {
    throw new Error(byNft ? `nft failed: ${byNft.error.split('\n')[0]}` : 'neither nft nor iptables is installed');
  }
  if (await hasRoutes(family)) return;
  if (!(await must('ip', [programs[family].ipOption, '-batch', '-'], routesToListener(inside).join('\n'))))
    throw new Error('ip (iproute2) is not installed');
}
