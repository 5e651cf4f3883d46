import { searchPath } from './programs.ts';
import { spawn } from './spawn.ts';

const errorBytesMax = 500;

/** Runs nft, iptables or ip in this process' network namespace. Rejects with the program's error output. */
export function runRulesProgram(program: string, args: readonly string[], input = '', name = program): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { env: { ...process.env, PATH: searchPath() } });
    child.on('error', (error) => reject(new Error(`cannot run ${name}: ${error.message}`, { cause: error })));
    const output: Buffer[] = [];
    const errors: Buffer[] = [];
    child.stdout.on('data', (chunk: Buffer) => output.push(chunk));
    child.stderr.on('data', (chunk: Buffer) => errors.push(chunk));
    child.on('close', (code) => {
      const message = Buffer.concat(errors).toString().slice(0, errorBytesMax).trim();
      if (code === 0) resolve(Buffer.concat(output).toString());
      else reject(new Error(`${name}: ${message || `code ${code}`}`));
    });
    child.stdin.on('error', () => {}); // the program ended before it had read everything, and `close` reports the reason
    child.stdin.end(input);
  });
}
