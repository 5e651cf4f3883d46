import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { isInstalled } from '../../base/system/programs.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

/** Returns why tests that imitate another system must be skipped, or false. `programs` are extra tools they need. */
export function otherSystemSkipReason(...programs: readonly string[]): false | string {
  const absent = ['kubectl', 'newuidmap', 'nft', ...programs].filter((name) => !isInstalled(name));
  if (absent.length > 0) return `${absent.join(' and ')} not installed`;
  return ociMissing() ?? (!existsSync('/etc/subuid') && 'needs /etc/subuid');
}

/**
 * Runs the commands that a new user tries first, in Linux namespaces that imitate another system. `differences` say how
 * that system differs from this one, such as `without=runc`; other-system.sh lists the choices.
 */
export async function onOtherSystem(differences: readonly string[]): Promise<{ isRight: boolean; output: string }> {
  const args = [here('other-system.sh'), here('../..'), ...differences];
  const child = spawn('bash', args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  return { isRight: child.exitCode === 0 && output.includes('all checks passed'), output: output + errors };
}
