import { spawn } from 'node:child_process';
import { isInstalled, nftFromInput, searchPath } from '../../../base/system/programs.ts';

/** Runs one transaction. Rejects with nft's error message. */
export type RunNft = (script: string) => Promise<string>;

const errorBytesMax = 500;
const program = 'nft';

/**
 * Names the programs whose rules this machine's kernel has refused in a trial, such as `nft,iptables`.
 * Nodes do not use these programs.
 */
export const refusedVariable = 'KUORUM_REFUSED_RULES';
const refusedHere = (): readonly string[] => process.env[refusedVariable]?.split(',') ?? [];

export const hasNft = (refused = refusedHere()): boolean => isInstalled(program) && !refused.includes(program);
export const hasIptables = (refused = refusedHere()): boolean =>
  isInstalled('iptables-restore') && !refused.includes('iptables');

/**
 * True if the kernel can route connections to Services.
 * Otherwise a process forwards them, which is slower, and NetworkPolicies have no effect.
 */
export const hasServiceRules = (refused = refusedHere()): boolean => hasNft(refused) || hasIptables(refused);

/** Runs nft in this process' network namespace. */
export const runNft: RunNft = (script) =>
  new Promise((resolve, reject) => {
    const env = { ...process.env, PATH: searchPath() };
    const child = spawn('sh', ['-c', nftFromInput], { env, stdio: ['pipe', 'pipe', 'pipe'] });
    const output: Buffer[] = [];
    const errors: Buffer[] = [];
    child.stdout.on('data', (chunk: Buffer) => output.push(chunk));
    child.stderr.on('data', (chunk: Buffer) => errors.push(chunk));
    child.on('error', (error) => reject(new Error(`cannot run ${program}: ${error.message}`, { cause: error })));
    child.on('close', (code) => {
      if (code === 0) resolve(Buffer.concat(output).toString());
      else
        reject(new Error(`nft: ${Buffer.concat(errors).toString().slice(0, errorBytesMax).trim() || `code ${code}`}`));
    });
    child.stdin.on('error', () => {}); // nft ended before it had read everything, and `close` reports the reason
    child.stdin.end(script);
  });
