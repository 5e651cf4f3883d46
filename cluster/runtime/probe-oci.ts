import { existsSync } from 'node:fs';
import { findOciRuntime } from '../../node/runtime/oci/find-oci-runtime.ts';
import { namespacesProblem } from '../../node/ground/namespaces-problem.ts';
import { messageOf } from '../../base/user-error.ts';
import { installCommand } from '../../base/install-command.ts';
import { namespacesAdvice } from './namespaces-advice.ts';
import type { RuntimeProblem } from './probe-runtime.ts';

export interface Machine {
  readonly platform: string;
  /** resolves with why this user cannot create nodes' namespaces, or undefined */
  readonly namespacesProblem: () => Promise<string | undefined>;
  /** Rejects if no OCI runtime works here. */
  readonly findOciRuntime: () => Promise<unknown>;
}

const programs = ['runc', 'crun'].flatMap((name) =>
  ['/usr/bin', '/usr/sbin', '/usr/local/bin'].map((folder) => `${folder}/${name}`),
);

/** Looks for an OCI runtime. Ordinary users can create containers only inside the nodes' namespaces. */
const hasOciRuntime = (): Promise<unknown> =>
  programs.some((path) => existsSync(path))
    ? Promise.resolve()
    : Promise.reject(new Error('neither crun nor runc is installed'));

let found: Promise<unknown> | undefined;
let tried: Promise<string | undefined> | undefined;
// both checks create namespaces, so do them only once for all nodes
const thisMachine: Machine = {
  platform: process.platform,
  namespacesProblem: () => (tried ??= namespacesProblem()),
  findOciRuntime: () => (found ??= process.getuid?.() === 0 ? findOciRuntime() : hasOciRuntime()),
};

/** Returns why this machine cannot run containers with runc or crun, and how to change that. Undefined if it can. */
export async function ociProblem(machine = thisMachine): Promise<RuntimeProblem | undefined> {
  const problem = (what: string, next: string): RuntimeProblem => ({ what, next, isAbsent: false });
  if (machine.platform !== 'linux') {
    return problem('real containers need Linux', 'Run Kuorum in a Linux virtual machine');
  }
  try {
    await machine.findOciRuntime();
  } catch (error) {
    return problem(messageOf(error), `Run \`${installCommand('runc')}\``);
  }
  const refusal = await machine.namespacesProblem();
  return refusal === undefined
    ? undefined
    : problem(`this user cannot have namespaces of its own (${refusal})`, namespacesAdvice(refusal));
}
