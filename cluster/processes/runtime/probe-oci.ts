import { dirname } from 'node:path';
import { startTimer } from '../../../base/clock.ts';
import type { IpFamily } from '../../../base/net/ip-block.ts';
import { shellQuote } from '../../../base/text/shell-quote.ts';
import { messageOf } from '../../../base/user-error.ts';
import { tryInNode, type TrialReport } from '../../../node/namespaces/try-in-node.ts';
import { ownProgram, programFolders } from '../../../base/own-program.ts';
import * as advice from './machine-advice.ts';
import type { MissingFeature } from './machine-advice.ts';

export type OciProbe =
  /** why this machine cannot run containers with runc or crun, and how to change that */
  | { readonly problem: MissingFeature }
  | {
      readonly problem?: undefined;
      /** such as `crun 1.21` */
      readonly runtime: string;
      readonly lacks: readonly MissingFeature[];
      /** the firewall programs (nft, iptables) that failed to load rules in the probe; nodes must not use them */
      readonly refusedRules: readonly string[];
    };

const outputLengthMax = 500;
const failureKeptMs = 30_000;

async function trialInNode(families: readonly IpFamily[]): Promise<TrialReport> {
  const { file, flags } = ownProgram();
  const commandLine = [process.execPath, ...flags, file, 'try-node', ...families].map(shellQuote).join(' ');
  // the machine's /tmp may be mounted noexec, but the node's /run is not
  const commands = `cd ${shellQuote(dirname(file))} && unset NODE_EXTRA_CA_CERTS && TMPDIR=/run ${commandLine}`;
  const output = await tryInNode(commands, programFolders());
  const report = /^\{.*\}$/m.exec(output)?.[0];
  if (report === undefined)
    throw new Error(`Kuorum does not run in the trial node: ${output.trim().slice(0, outputLengthMax)}`);
  return JSON.parse(report) as TrialReport;
}

/** Caches a successful probe by IP families, so that this process probes only once for all nodes that it starts. */
const trials = new Map<string, Promise<TrialReport>>();
function sharedTrial(families: readonly IpFamily[]): Promise<TrialReport> {
  const key = families.join();
  const known = trials.get(key);
  if (known !== undefined) return known;
  const trial = trialInNode(families);
  trials.set(key, trial);
  // cache a failure only briefly: it may be temporary, and the long-lived balancer process also starts nodes
  const forgetSoon = (): unknown => startTimer(failureKeptMs, () => trials.delete(key), false);
  trial.then(({ runtime }) => runtime ?? forgetSoon(), forgetSoon);
  return trial;
}

/**
 * Checks if this machine can run real containers. It starts a temporary "trial" node, which mounts six image layers,
 * loads the firewall rules for Services of these IP families, and runs a container.
 */
export async function probeOci(
  families: readonly IpFamily[] = ['IPv4'],
  machine = advice.thisMachine,
  trial = sharedTrial,
): Promise<OciProbe> {
  const failed = (what: string, next: string): OciProbe => ({ problem: { what, next } });
  if (machine.platform !== 'linux')
    return failed('real containers need Linux', 'Run Kuorum in a Linux virtual machine');
  const missing = advice.missingPrograms(machine);
  if (missing !== undefined) return { problem: missing };
  const report = await trial(families).catch(messageOf);
  if (typeof report === 'string') return { problem: advice.nodeLack(report, machine) };
  const { layersError, containerError, runtime, refusedRules } = report;
  const shortage = (layersError ?? containerError) === undefined ? undefined : advice.processesLack(machine);
  if (shortage !== undefined) return { problem: shortage };
  if (layersError !== undefined)
    return failed(`images cannot be mounted (${layersError})`, advice.layersAdvice(machine));
  if (runtime === undefined) return failed(`no container starts (${containerError})`, advice.containerAdvice(machine));
  return {
    runtime,
    lacks: advice.missingFeaturesOf(report, machine),
    refusedRules: refusedRules.map(({ program }) => program),
  };
}
