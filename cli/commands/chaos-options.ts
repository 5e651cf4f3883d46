/** Combines the flags of `kuorum chaos` with the scenario into the settings of a run. Flags take precedence. */
import { existsSync, readdirSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { dayMs } from '../../base/clock.ts';
import { flagOf } from '../../base/text/flag-of.ts';
import { systemRandom } from '../../base/random.ts';
import { shellQuote } from '../../base/text/shell-quote.ts';
import type { ChaosOptions } from '../../chaos/run-chaos.ts';
import { builtInScenarios } from '../../chaos/scenario/built-in.ts';
import { readScenario } from '../../chaos/scenario/read-scenario.ts';
import { fitScenario, hasFaultOf, hasNeed, withVersionChanges } from '../../chaos/scenario/scenario.ts';
import type { ClusterCapabilities, Scenario } from '../../chaos/scenario/scenario.ts';
import { hasCluster, loadState, refuseRoot } from '../../cluster/files.ts';
import { namespacesOf } from '../../cluster/cluster.ts';
import { refuse, timeOf, wholeNumber } from './fault-flags.ts';

export interface ChaosFlags {
  readonly scenario?: string;
  readonly print?: boolean;
  readonly dryRun?: boolean;
  readonly duration?: string;
  readonly seed?: string;
  readonly replicas?: string;
  readonly clients?: string;
  readonly period?: string;
  readonly auth?: boolean;
  readonly mixWith?: string;
  readonly runtime?: string;
  readonly report?: string;
  readonly junit?: string;
  readonly dataDir?: string;
}

export interface ChaosSettings extends Pick<ChaosOptions, 'scenario' | 'seed' | 'durationMs' | 'clients' | 'repeat'> {
  readonly replicas: number;
  /** absent if the cluster is already running */
  readonly newCluster?: { readonly nodes: number; readonly runtime: string };
}

const randomMs = 60_000;

export function refuseFlags(flags: ChaosFlags, names: readonly string[], where: string): void {
  const name = names.find((one) => flags[one as keyof ChaosFlags] !== undefined);
  if (name !== undefined) refuse(`${flagOf(name)} has no effect ${where}`);
}

function replicasOf({ replicas }: ChaosFlags, scenario: Scenario): number {
  const count = replicas === undefined ? (scenario.replicas ?? 3) : wholeNumber('--replicas', replicas, 1, 5);
  return count % 2 === 1 ? count : refuse('--replicas must be 1, 3 or 5: an even number adds no fault tolerance');
}

const numbered = (prefix: string, length: number): string[] => Array.from({ length }, (_, i) => `${prefix}-${i + 1}`);

function newClusterOptions(flags: ChaosFlags, scenario: Scenario, hasCommand: boolean) {
  const dir = flags.dataDir && resolve(flags.dataDir);
  if (dir && existsSync(dir) && readdirSync(dir).length > 0)
    refuse(`${dir} is not empty, and has no cluster. Name the folder of a running cluster, or an empty one`);
  // `kuorum up` would later take the new cluster for the project's own
  if (dir && basename(dir) === '.kuorum') refuse(`${dir} has no cluster. Start one with \`kuorum up\``);
  const hitsNodes = hasFaultOf(scenario, 'node');
  const needsPods = scenario.setUp.length > 0 || scenario.expect.some((each) => !('writesResumeWithinMs' in each));
  const nodes = scenario.nodes ?? (hasCommand || hitsNodes || needsPods || hasFaultOf(scenario, 'pods') ? 2 : 0);
  if (nodes === 0) refuseFlags(flags, ['runtime'], 'in a run that has no command and no nodes');
  const runtime =
    flags.runtime ?? scenario.runtime ?? (hitsNodes || hasNeed(scenario, 'containers') ? 'oci' : 'simulated');
  const lacks: ClusterCapabilities['lacks'] = {
    ...(runtime !== 'oci' && { containers: `real containers (the runtime oci, not ${runtime})` }),
    ...(flags.mixWith === undefined && { 'other-version': '--mix-with' }),
    // a built-in scenario must not damage the data of a cluster that the user's command works with
    ...(hasCommand &&
      builtInScenarios.has(scenario.name) && {
        'own-cluster': `a scenario file if you pass a command (kuorum chaos --scenario ${scenario.name} --print)`,
      }),
  };
  const offer = { replicas: numbered('replica', replicasOf(flags, scenario)), nodes: numbered('node', nodes), lacks };
  return { offer, newCluster: { nodes, runtime } };
}

function offerOfRunning(flags: ChaosFlags, scenario: Scenario, tell: (text: string) => void): ClusterCapabilities {
  refuseFlags(flags, ['replicas', 'runtime'], 'on a running cluster');
  const ignored = (['replicas', 'nodes', 'runtime'] as const).filter((key) => scenario[key] !== undefined);
  if (ignored.length > 0)
    tell(`the existing cluster stays as it is, so these keys of the scenario have no effect: ${ignored.join(', ')}`);
  const layout = loadState(resolve(flags.dataDir!));
  refuseRoot(layout.dataDir);
  const nodes = layout.nodes.map(({ name }) => name);
  const hasContainers = nodes.some((name) => namespacesOf(layout).initOf(name).pid !== undefined);
  const lacks = {
    'own-cluster': 'a new cluster, not a running one',
    ...(!hasContainers && { containers: 'real containers, but this cluster simulates them' }),
  };
  return { replicas: layout.replicas.map(({ name }) => name), nodes, lacks };
}

export const targetsExistingCluster = ({ dataDir }: ChaosFlags): boolean =>
  dataDir !== undefined && hasCluster(dataDir);

export const scenarioNameOf = (command: readonly string[], flags: ChaosFlags): string =>
  flags.scenario ?? (command.length > 0 || targetsExistingCluster(flags) ? 'failover' : 'mixed');

/** Returns the settings of a run. Calls `tell` to report skipped faults and ignored keys of the scenario. */
export function settingsOf(command: readonly string[], flags: ChaosFlags, tell: (text: string) => void): ChaosSettings {
  const { duration, clients = '5', period = '25ms', auth = false, mixWith, runtime } = flags;
  const hasCommand = command.length > 0;
  const hasClients = !hasCommand && !targetsExistingCluster(flags);
  if (!hasClients) refuseFlags(flags, ['clients', 'period', 'auth', 'mixWith'], 'with a command or a running cluster');
  const read = readScenario(scenarioNameOf(command, flags));
  const seed =
    flags.seed === undefined ? 1 + systemRandom.below(999_999) : wholeNumber('--seed', flags.seed, 0, 2 ** 31);
  const chosenMs = duration === undefined ? read.durationMs : timeOf('--duration', duration, 5000, dayMs);
  const durationMs = chosenMs ?? (read.isRandom && !hasCommand ? randomMs : Infinity);
  const load = {
    clients: wholeNumber('--clients', clients, 1, 100),
    periodMs: timeOf('--period', period, 1, 60_000),
    auth,
  };
  const { offer, newCluster } = targetsExistingCluster(flags)
    ? { offer: offerOfRunning(flags, read, tell), newCluster: undefined }
    : newClusterOptions(flags, read, hasCommand);
  const fitted = fitScenario(read, offer, tell);
  const replicas = offer.replicas.length;
  const time = duration ?? (durationMs === Infinity || chosenMs !== undefined ? undefined : '60s');
  const given = { scenario: read.name, duration: time, seed, replicas, clients, period, runtime, 'mix-with': mixWith };
  const args = Object.entries(given).flatMap(([name, value]) => (value === undefined ? [] : [`--${name}`, `${value}`]));
  const repeat = `kuorum chaos ${args.map(shellQuote).join(' ')}${auth ? ' --auth' : ''}`;
  const scenario = mixWith === undefined ? fitted : withVersionChanges(fitted);
  return { scenario, seed, durationMs, clients: hasClients ? load : undefined, repeat, replicas, newCluster };
}
