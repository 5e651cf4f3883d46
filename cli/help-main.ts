import { exitOnFailedOutput } from './failed-output.ts';
import { createProgram } from './program.ts';

/**
 * Prints help texts and versions from a small bundle (dist/help.cjs), which starts faster than the full program. In the
 * small bundle, any other command fails at its first `import()`, before it has a side effect. After any error this
 * function returns false, and the full program parses the same arguments again.
 */
export async function printHelp(argv: readonly string[]): Promise<boolean> {
  process.stdout.on('error', exitOnFailedOutput);
  try {
    await createProgram().parseAsync([...argv]);
    return true;
  } catch {
    process.stdout.off('error', exitOnFailedOutput);
    return false;
  }
}
